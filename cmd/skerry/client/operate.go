package client

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"net/url"
	"strconv"

	"skerry/api"
	"skerry/cluster"
	"skerry/cluster/archive"
)

const recoverPath = "/v1/recover"

// Paths whose answers may take minutes to begin.
const (
	leavePath    = "/v1/leave"
	membersPath  = "/v1/members"
	leadPath     = "/v1/lead"
	syncPath     = "/v1/cloud/sync"
	reshipPath   = "/v1/cloud/reship"
	snapshotPath = "/v1/snapshot"
)

// Status is the node's own view of itself and the site.
func (c *Client) Status(ctx context.Context) (s cluster.Status, err error) {
	err = c.get(ctx, "/v1/status", nil, &s)
	return s, err
}

// Members are the site's nodes as this one knows them.
func (c *Client) Members(ctx context.Context) ([]cluster.Member, error) {
	var list struct {
		Members []cluster.Member `json:"members"`
	}
	err := c.get(ctx, "/v1/members", nil, &list)
	return list.Members, err
}

// RemoveMember takes a node out of the site, and has it replace what a thief of it may know.
func (c *Client) RemoveMember(ctx context.Context, name string, stolen bool) (r api.Removed, err error) {
	query := url.Values{"stolen": {strconv.FormatBool(stolen)}}
	err = c.do(ctx, http.MethodDelete, membersPath+"/"+segment(name), query, nil, &r)
	return r, err
}

// SetVote says whether a node may have a vote.
func (c *Client) SetVote(ctx context.Context, name string, may bool) error {
	return c.do(ctx, http.MethodPost, membersPath+"/"+segment(name)+"/vote", nil, api.Vote{Vote: may}, nil)
}

// TransferLead gives the lead to a node, "" for any other. It returns who leads then.
func (c *Client) TransferLead(ctx context.Context, to string) (leader string, err error) {
	lead := api.Lead{To: to}
	err = c.do(ctx, http.MethodPost, leadPath, nil, lead, &lead)
	return lead.To, err
}

// Leave takes the node out of the site. It goes on until it is out.
func (c *Client) Leave(ctx context.Context) error {
	return c.do(ctx, http.MethodPost, leavePath, nil, nil, nil)
}

// Remains is what the node holds of a site that has lost its majority.
func (c *Client) Remains(ctx context.Context) (r cluster.Remains, err error) {
	err = c.get(ctx, recoverPath, nil, &r)
	return r, err
}

// Recover has the node go on alone. It answers before it does.
func (c *Client) Recover(ctx context.Context) error {
	return c.do(ctx, http.MethodPost, recoverPath, nil, nil, nil)
}

// Snapshot writes a file of the whole site to w, and returns what that says of itself.
func (c *Client) Snapshot(ctx context.Context, w io.Writer) (m archive.Summary, err error) {
	resp, err := c.send(ctx, request{method: http.MethodGet, path: snapshotPath})
	if err != nil {
		return m, err
	}
	defer resp.Body.Close()
	if _, err := io.Copy(w, resp.Body); err != nil {
		return m, broken(ctx, err)
	}
	if err := json.Unmarshal([]byte(resp.Trailer.Get(api.SummaryTrailer)), &m); err != nil {
		return m, broken(ctx, err) // it follows a whole file
	}
	return m, nil
}

// Sync cuts, ships, and returns when the bucket has everything committed before.
// The answer is the bucket's state as the node writes it.
func (c *Client) Sync(ctx context.Context) (raw json.RawMessage, err error) {
	err = c.do(ctx, http.MethodPost, syncPath, nil, nil, &raw)
	return raw, err
}

// Reship has the site ship all that it holds into the node's empty bucket. It does not wait for that.
func (c *Client) Reship(ctx context.Context) error {
	return c.do(ctx, http.MethodPost, reshipPath, nil, nil, nil)
}

// NewRecoveryKey has the site make a new recovery key.
func (c *Client) NewRecoveryKey(ctx context.Context) (made api.NewRecovery, err error) {
	err = c.do(ctx, http.MethodPost, "/v1/snapshot/key", nil, nil, &made)
	return made, err
}
