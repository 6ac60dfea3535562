package api

import (
	"errors"
	"net/http"
	"time"

	"skerry/cluster"
)

const (
	// orderTimeout bounds an order about the members: the lead may have to go to another node first.
	orderTimeout = 30 * time.Second
	maxOrderBody = 1 << 10
)

// Vote says whether a node may have a vote.
type Vote struct {
	Vote bool `json:"vote"`
}

// Lead is who leads, or is to lead; "" for any other node.
type Lead struct {
	To string `json:"to"`
}

// Removed is a node that was taken out of the site.
type Removed struct {
	Name string `json:"removed"`
	// What follows is of one that was stolen.

	Recovery string `json:"recovery_key,omitempty"` // a new one, shown this once
	// Exposed is how many devices have keys that were on its disk.
	Exposed int `json:"exposed_devices,omitempty"`
}

// deleteMember takes a node out of the site. With stolen=true it also replaces all that was on
// its disk and can be replaced; then one that was removed before is none to complain of.
func (d *door) deleteMember(w http.ResponseWriter, r *http.Request) error {
	q := parseQuery(r, "stolen")
	stolen := q.values.Get("stolen")
	if stolen != "" && stolen != "true" && stolen != "false" {
		q.fail("stolen is %q: use true or false", stolen)
	}
	if err := q.err(); err != nil {
		return err
	}
	if stolen == "true" && d.Renew == nil {
		return problemf(http.StatusConflict, "not-secured", "this node runs with --dev: there are no keys to replace")
	}
	out := Removed{Name: r.PathValue("name")}
	takesLong(w, 2*orderTimeout)
	err := d.Site.RemoveMember(r.Context(), out.Name)
	if stolen != "true" || err != nil && !errors.Is(err, cluster.ErrNoMember) {
		if err != nil {
			return err
		}
		return writeJSON(w, http.StatusOK, out)
	}
	key, err := d.Renew(r.Context(), true)
	if err != nil {
		return err
	}
	out.Recovery = key.String()
	view, err := d.view(r.Context(), cluster.Local)
	if err != nil {
		return err
	}
	for _, device := range view.RegisteredDevices() {
		if len(device.Keys) > 0 {
			out.Exposed++
		}
	}
	return writeJSON(w, http.StatusOK, out)
}

// postVote says whether a node may have a vote.
func (d *door) postVote(w http.ResponseWriter, r *http.Request) error {
	var in struct {
		Vote *bool `json:"vote"`
	}
	if err := readObject(w, r, maxOrderBody, "vote", &in); err != nil {
		return err
	}
	if in.Vote == nil {
		return problemf(http.StatusBadRequest, "vote", "vote is missing: give true or false")
	}
	takesLong(w, orderTimeout)
	if err := d.Site.SetVote(r.Context(), r.PathValue("name"), *in.Vote); err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, in)
}

// postLead gives the lead to another node, and answers when that leads.
func (d *door) postLead(w http.ResponseWriter, r *http.Request) error {
	var in Lead
	if err := readObject(w, r, maxOrderBody, "lead", &in); err != nil {
		return err
	}
	takesLong(w, orderTimeout)
	leader, err := d.Site.TransferLead(r.Context(), in.To)
	if err != nil {
		return err
	}
	return writeJSON(w, http.StatusOK, Lead{To: leader})
}

// takesLong lets an answer begin so late.
func takesLong(w http.ResponseWriter, most time.Duration) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(most + answerTimeout))
}
