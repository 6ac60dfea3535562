package main

import (
	"strings"
	"testing"
	"testing/synctest"

	"skerry/internal/clustertest"
)

func TestNobodyWaitsForALeaderWithoutABucket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := parts{node: clustertest.Open(t, 3, nil).Followers()[0].Node}
		if why, stopped := p.leadersBucket(t.Context()); !stopped || !strings.Contains(why, "--cloud") {
			t.Errorf("got %q and stopped = %v, want that the leader lacks --cloud", why, stopped)
		}
	})
}
