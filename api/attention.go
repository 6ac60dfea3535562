package api

import (
	"context"
	"net/http"
	"time"

	"skerry/cluster"
	"skerry/cluster/wait"
)

// Who asks with consistency=local may get a list that is so old: the more devices, the more it costs.
const (
	attentionAgePerDevice = 10 * time.Millisecond
	maxAttentionAge       = 30 * time.Second
)

// lastAttention is the list that was made last.
type lastAttention struct {
	turn  wait.Turn // held while one is made; guards all
	list  cluster.Attention
	until time.Time
}

// getAttention answers with the devices that need a look.
func (d *door) getAttention(w http.ResponseWriter, r *http.Request) error {
	q := parseQuery(r, "limit", "consistency")
	limit, consistency := q.limit(), q.consistency()
	if err := q.err(); err != nil {
		return err
	}
	list, err := d.needAttention(r.Context(), consistency)
	if err != nil {
		return err
	}
	count := len(list.Concerns)
	return writeJSON(w, http.StatusOK, struct {
		Devices   int               `json:"devices"`
		Count     int               `json:"count"`
		Attention []cluster.Concern `json:"attention"`
	}{list.Devices, count, append([]cluster.Concern{}, list.Concerns[:min(limit, count)]...)})
}

func (d *door) needAttention(ctx context.Context, c cluster.Consistency) (list cluster.Attention, err error) {
	view, err := d.view(ctx, c)
	if err != nil {
		return list, err
	}
	last := d.attention
	if err := last.turn.Await(ctx); err != nil {
		return list, err
	}
	defer last.turn.Unlock()
	if c == cluster.Local && time.Now().Before(last.until) {
		return last.list, nil
	}
	var now int64
	if t, known := d.Site.Time(); known {
		now = t.UnixMicro()
	}
	if list, err = view.Attention(ctx, now); err != nil {
		return list, err
	}
	last.list, last.until = list, time.Now().Add(min(time.Duration(list.Devices)*attentionAgePerDevice, maxAttentionAge))
	return list, nil
}
