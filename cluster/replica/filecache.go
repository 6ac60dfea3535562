package replica

import (
	"strings"
	"sync"
	"time"

	"skerry/fsm"
)

// Bounds of the caches, and about what things take there, in bytes.
const (
	maxCachedRuns   = 32 << 20 // three series with a value a minute for a year
	maxCachedFrames = 8 << 20
	bytesOfEntry    = 512
	bytesOfFrame    = 112
)

// cachedFor is how long a cache keeps its memory while nobody asks.
const cachedFor = 5 * time.Minute

// fileCache keeps what was found in files. To find a series in a file of thousands costs a hundred
// times as much as to add its numbers up, and a chart asks for the same again with each zoom.
type fileCache[V any] struct {
	most int // bytes

	mu    sync.Mutex
	kept  map[cacheKey]cached[V]
	bytes int
	idle  *time.Timer
}

type cacheKey struct {
	erased uint64 // of decodedCache, before the history was listed
	cut    fsm.Cut
	series fsm.SeriesName // none for frames
}

type cached[V any] struct {
	value V
	bytes int
}

// get is what is kept under a key, or else what read gives. It is shared, and must not be changed.
func (c *fileCache[V]) get(key cacheKey, read func() (value V, bytes int, err error)) (V, error) {
	if found, ok := c.find(key); ok {
		return found.value, nil
	}
	value, bytes, err := read()
	if err == nil {
		// The names may be parts of a long request.
		key.series = fsm.SeriesName{Device: strings.Clone(key.series.Device), Resource: strings.Clone(key.series.Resource)}
		c.keep(key, cached[V]{value, bytesOfEntry + bytes})
	}
	return value, err
}

func (c *fileCache[V]) find(key cacheKey) (found cached[V], ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.idle == nil {
		c.idle = time.AfterFunc(cachedFor, c.forget)
	}
	c.idle.Reset(cachedFor)
	found, ok = c.kept[key]
	return found, ok
}

// keep adds an entry, and drops any until they fit. To drop the oldest would leave nothing of use to
// who reads a little more than fits, again and again.
func (c *fileCache[V]) keep(key cacheKey, entry cached[V]) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.kept == nil {
		c.kept = map[cacheKey]cached[V]{}
	}
	c.bytes += entry.bytes - c.kept[key].bytes
	c.kept[key] = entry
	for other, dropped := range c.kept {
		if c.bytes <= c.most {
			return
		}
		delete(c.kept, other)
		c.bytes -= dropped.bytes
	}
}

func (c *fileCache[V]) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.kept, c.bytes = nil, 0
}
