package delta_test

import (
	"strings"
	"testing"

	"skerry/cloudsync/delta"
)

func TestLittleIsRepeatedOfWhatAnotherWriterSays(t *testing.T) {
	long := strings.Repeat("word ", 200)
	var f delta.Foreign
	f.Apply(1, &delta.Commit{Info: &delta.CommitInfo{Operation: long, EngineInfo: long}, Adds: []delta.Add{{Path: "a", DataChange: true}}}, nil)
	if _, what := f.First(); len(what) > 120 {
		t.Errorf("got %d bytes, want a line", len(what))
	}
}
