package cloudsync

import (
	"context"
	"errors"

	"skerry/cloudsync/target"
	"skerry/fsm"
)

// Holds tells whether the bucket at a URL has readings of a site.
func Holds(ctx context.Context, url, site string) (bool, error) {
	bucket, err := target.Open(url)
	if err != nil {
		return false, err
	}
	err = bucket.List(ctx, tablePrefix(site, fsm.Readings), "", func(target.Object) error { return errEnough })
	if errors.Is(err, errEnough) {
		return true, nil
	}
	return false, err
}
