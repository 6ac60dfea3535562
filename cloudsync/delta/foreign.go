package delta

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"reflect"
	"slices"
)

// Foreign sums up what commits of other writers changed of a table's rows or of how it is read,
// and what later ones took back, as RESTORE does. The zero value is of a table without any.
type Foreign struct {
	files    map[string]int // +1 for a file that they added, -1 for one that they took out
	rows     *MetaData      // how the table was read before they changed that; nil where they did not
	protocol bool
	first    int64 // the first commit that is not taken back
	what     string
}

// Apply takes a commit of another writer into account. was is the table's metadata before it, as
// far as it is known.
func (f *Foreign) Apply(n int64, c *Commit, was *MetaData) {
	clean := f.Clean()
	if f.files == nil {
		f.files = map[string]int{}
	}
	change := func(path string, by int) {
		if f.files[path] += by; f.files[path] == 0 {
			delete(f.files, path)
		}
	}
	for i := range c.Removes {
		if r := &c.Removes[i]; r.DataChange {
			change(r.Path, -1)
		}
	}
	for i := range c.Adds {
		if a := &c.Adds[i]; a.DataChange || a.DeletionVector != nil {
			change(a.Path, 1)
		}
	}
	if m := c.MetaData; m != nil {
		switch {
		case f.rows != nil && f.rows.reads(m):
			f.rows = nil
		case f.rows == nil && was != nil && !was.reads(m):
			f.rows = was
		}
	}
	f.protocol = f.protocol || len(c.Other) > 0 || c.Protocol != nil && (c.Protocol.MinReaderVersion > ReaderVersion || c.Protocol.MinWriterVersion > WriterVersion)
	if clean && !f.Clean() {
		f.first, f.what = n, c.says()
	}
}

// reads reports whether a table with other metadata is read in the same way: its properties and
// its description may differ.
func (m *MetaData) reads(o *MetaData) bool {
	return sameColumns(m.SchemaString, o.SchemaString) && slices.Equal(m.PartitionColumns, o.PartitionColumns) && m.Format.Provider == o.Format.Provider &&
		m.Configuration["delta.columnMapping.mode"] == o.Configuration["delta.columnMapping.mode"] && maps.Equal(m.Format.Options, o.Format.Options)
}

// sameColumns compares names, order and types: writers put the same schema into other strings.
func sameColumns(a, b string) bool {
	var x, y struct {
		Fields []struct {
			Name string
			Type any
		}
	}
	return json.Unmarshal([]byte(a), &x) == nil && json.Unmarshal([]byte(b), &y) == nil && reflect.DeepEqual(x, y)
}

// says is who made a commit and what for. It is cut short, as it goes into reports and alerts.
func (c *Commit) says() string {
	operation, engine := "a change", "another program"
	if c.Info != nil {
		operation, engine = cmp.Or(c.Info.Operation, operation), cmp.Or(c.Info.EngineInfo, engine)
	}
	return fmt.Sprintf("%.40s by %.70s", operation, engine)
}

// Clean reports that nothing is left of the changes.
func (f *Foreign) Clean() bool { return len(f.files) == 0 && f.rows == nil && !f.protocol }

// First is the first commit that was not taken back, and what it did.
func (f *Foreign) First() (n int64, what string) { return f.first, f.what }

// ForGood reports that no writer can take back what was changed: the table asks more of readers
// and writers than skerry knows.
func (f *Foreign) ForGood() bool { return f.protocol }
