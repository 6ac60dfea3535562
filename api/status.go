package api

import (
	"context"
	"net/http"
	"time"

	"skerry/cluster"
	"skerry/cluster/health"
)

// getStatus answers with this node's own view of itself and the site, and with the verdict
// that all nodes make together.
func (d *door) getStatus(w http.ResponseWriter, r *http.Request) error {
	out := struct {
		Verdict  health.Verdict   `json:"verdict"`
		Gateways []health.Gateway `json:"gateways"`
		cluster.Status
		Cloud   any `json:"cloud,omitempty"`
		Cameras any `json:"cameras,omitempty"`
		Backup  any `json:"backup,omitempty"`
	}{Verdict: d.Site.Verdict(), Status: d.Site.Status()}
	out.Gateways = out.Verdict.Gateways
	if d.Cameras != nil {
		out.Cameras = d.Cameras()
	}
	if d.Backup != nil {
		out.Backup = d.Backup()
	}
	if d.Cloud != nil {
		out.Cloud = d.Cloud.Status()
	}
	return writeJSON(w, http.StatusOK, out)
}

// Member is a node as others know it, and as it says itself.
type Member struct {
	cluster.Member
	health.Standing
}

// getMembers answers with the members this node knows of.
func (d *door) getMembers(w http.ResponseWriter, r *http.Request) error {
	said := map[string]health.Standing{}
	for _, g := range d.Site.Verdict().Gateways {
		said[g.ID] = g.Standing
	}
	members := []Member{}
	for _, m := range d.Site.Members() {
		members = append(members, Member{m, said[m.ID]})
	}
	return writeJSON(w, http.StatusOK, map[string][]Member{"members": members})
}

// getHealth says that the process answers, and nothing about the site.
func (d *door) getHealth(w http.ResponseWriter, _ *http.Request) error {
	return writeJSON(w, http.StatusOK, map[string]string{"status": "ok"})
}

// getReady says whether the node has replayed its log and serves.
func (d *door) getReady(w http.ResponseWriter, _ *http.Request) error {
	s := d.Site.Status()
	if !s.Ready {
		p := problemf(http.StatusServiceUnavailable, "not-ready", "%s (%s): %s", cluster.ErrNotReady, s.State, s.Unready)
		p.retryAfter = 1
		return p
	}
	return writeJSON(w, http.StatusOK, map[string]string{"status": "ready"})
}

// leaveTimeout bounds a clean leave: handing the lead over and one change of
// membership.
const leaveTimeout = time.Minute

// postLeave takes this node out of the site and answers when it is out.
func (d *door) postLeave(w http.ResponseWriter, r *http.Request) error {
	if d.Leave == nil {
		return problemf(http.StatusNotFound, "route", "this node cannot leave by request: stop its process")
	}
	takesLong(w, leaveTimeout)
	ctx, cancel := context.WithTimeout(r.Context(), leaveTimeout)
	defer cancel()
	if err := d.Leave(ctx); err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, map[string]string{"left": d.Site.Status().Node})
}
