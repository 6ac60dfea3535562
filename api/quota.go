package api

import (
	"context"
	"net/http"
	"time"
)

// How many answers are made or sent at once. Each holds its memory until its client has taken it.
const (
	maxCharts   = 2  // some 50 MB each at worst
	maxLists    = 16 // some MB each
	maxPictures = 16 // 1 MiB each
	// quotaWait is how long one more waits.
	quotaWait = 10 * time.Second
)

// quota holds one of each answer of a kind that is under way.
type quota chan struct{}

// quotas are those of the routes whose answers to GET may be long.
func quotas() map[string]quota {
	all := map[string]quota{"/v1/windows": make(quota, maxCharts), "/v1/frames/{seq}": make(quota, maxPictures)}
	lists := make(quota, maxLists)
	for _, route := range []string{
		"/v1/readings", "/v1/readings/{device}/{resource}", "/v1/latest", "/v1/attention", "/v1/cameras",
		"/v1/devices", "/v1/devices/{device}", "/v1/frames", "/v1/tasks",
	} {
		all[route] = lists
	}
	return all
}

// share is one request's part of a quota. It is in the request's context under shareKey.
type share struct {
	of    quota
	taken bool
}

type shareKey struct{}

// bound has an action count from the moment at which it has its view. So those that wait for a
// leader do not hold up those that need none.
func (q quota) bound(act action) action {
	return func(w http.ResponseWriter, r *http.Request) error {
		s := &share{of: q}
		defer func() {
			if s.taken {
				<-q
			}
		}()
		return act(w, r.WithContext(context.WithValue(r.Context(), shareKey{}, s)))
	}
}

// takeShare waits until the request's quota has room, if it has a quota.
func takeShare(ctx context.Context) error {
	s, ok := ctx.Value(shareKey{}).(*share)
	if !ok || s.taken {
		return nil
	}
	select {
	case s.of <- struct{}{}:
		s.taken = true
		return nil
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(quotaWait):
		p := problemf(http.StatusServiceUnavailable, "busy", "this node is sending %d such answers already: ask another, or try again later", cap(s.of))
		p.retryAfter = 10
		return p
	}
}
