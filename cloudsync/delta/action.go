package delta

import "encoding/json"

// The tags named parquet are those of a checkpoint, see Action.

// Protocol says what a reader and a writer must be able to do.
type Protocol struct {
	MinReaderVersion int32 `json:"minReaderVersion" parquet:"minReaderVersion"`
	MinWriterVersion int32 `json:"minWriterVersion" parquet:"minWriterVersion"`
}

// Protocol versions that skerry writes.
const (
	ReaderVersion = 1
	WriterVersion = 2
)

// MetaData describes the table.
type MetaData struct {
	ID               string            `json:"id" parquet:"id"` // UUID
	Name             string            `json:"name,omitempty" parquet:"name,optional"`
	Description      string            `json:"description,omitempty" parquet:"description,optional"`
	Format           Format            `json:"format" parquet:"format"`
	SchemaString     string            `json:"schemaString" parquet:"schemaString"`
	PartitionColumns []string          `json:"partitionColumns" parquet:"partitionColumns,list"`
	Configuration    map[string]string `json:"configuration" parquet:"configuration"`
	CreatedTime      int64             `json:"createdTime" parquet:"createdTime"` // milliseconds since 1970 UTC
}

// Format is the encoding of the table's files.
type Format struct {
	Provider string            `json:"provider" parquet:"provider"`
	Options  map[string]string `json:"options" parquet:"options"`
}

// Add puts a file into the table.
type Add struct {
	Path             string            `json:"path" parquet:"path"` // relative to the table, percent-encoded
	PartitionValues  map[string]string `json:"partitionValues" parquet:"partitionValues"`
	Size             int64             `json:"size" parquet:"size"`                         // bytes
	ModificationTime int64             `json:"modificationTime" parquet:"modificationTime"` // milliseconds since 1970 UTC
	DataChange       bool              `json:"dataChange" parquet:"dataChange"`
	Stats            string            `json:"stats,omitempty" parquet:"stats,optional"` // JSON, see Stats
	Tags             map[string]string `json:"tags,omitempty" parquet:"tags"`
	// DeletionVector hides rows of the file. skerry never writes one.
	DeletionVector json.RawMessage `json:"deletionVector,omitempty" parquet:"-"`
}

// Tags of a file that skerry wrote.
const (
	TagSHA256 = "skerry.sha256" // of the file, 64 hexadecimal digits
	TagDigest = "skerry.digest" // fsm.RowDigest of the rows, 32 hexadecimal digits
)

// Remove takes a file out of the table.
type Remove struct {
	Path              string `json:"path" parquet:"path"`
	DeletionTimestamp int64  `json:"deletionTimestamp,omitempty" parquet:"deletionTimestamp"` // milliseconds since 1970 UTC
	DataChange        bool   `json:"dataChange" parquet:"dataChange"`
	Size              int64  `json:"size,omitempty" parquet:"size"`
}

// Txn is an application's own progress, as of this commit.
type Txn struct {
	AppID       string `json:"appId" parquet:"appId"`
	Version     int64  `json:"version" parquet:"version"`
	LastUpdated int64  `json:"lastUpdated,omitempty" parquet:"lastUpdated,optional"` // milliseconds since 1970 UTC
}

// CommitInfo tells who made a commit. Engines ignore what they do not know.
type CommitInfo struct {
	Timestamp           int64          `json:"timestamp"` // milliseconds since 1970 UTC
	Operation           string         `json:"operation"`
	OperationParameters map[string]any `json:"operationParameters"`
	IsBlindAppend       bool           `json:"isBlindAppend"`
	EngineInfo          string         `json:"engineInfo"`
	// Skerry is nil in a commit that another writer made.
	Skerry *Info `json:"skerry,omitempty"`
}

// FormatVersion is the version of Info and of the bucket's layout. It grows
// when an older skerry could no longer continue a table.
const FormatVersion = 1

// Info is skerry's own part of a commit.
type Info struct {
	Format int    `json:"format"`
	Site   string `json:"site"`
	Stream string `json:"stream"` // readings, frames, gaps
	Commit int64  `json:"commit"` // the commit's own number
	Epoch  Epoch  `json:"epoch"`
	Node   string `json:"node"`
	// Edition is the same in all commits of a site's three tables, and 0 in its first tables.
	Edition uint64 `json:"edition,omitempty"`
	// Range is what the commit adds, nil for a claim.
	Range *Range `json:"range,omitempty"`
	// Rewrites is the range whose rows the commit puts into another file, nil in others.
	Rewrites *Range `json:"rewrites,omitempty"`
	// Erased is the version of the site's erasures up to which the table has none of the rows
	// that they name.
	Erased uint64 `json:"erased,omitempty"`
	// Erasures are what was erased since the commit before that has some: a site that is restored
	// from an older snapshot file learns of them here.
	Erasures []Erasure `json:"erasures,omitempty"`
	// Closed is the last seq that the site had closed; 0 in commits that add nothing.
	Closed uint64 `json:"closed,omitempty"`
	// Pending are the ranges that were closed but not in the table when the
	// commit was made.
	Pending []Range `json:"pending"`
	// Previous is the SHA-256 of the commit before in hexadecimal, "" in
	// commit 0. Checksum is the commit's own, see the package.
	Previous string `json:"previous"`
	Checksum string `json:"checksum"`
}

// Erasure says that the rows of a device were erased up to a seq of each stream. Before ends a range
// of names that begins with Device; "" is for Device alone.
type Erasure struct {
	Device   string `json:"device"`
	Before   string `json:"before,omitempty"`
	Readings uint64 `json:"readings"`
	Frames   uint64 `json:"frames"`
}

// Range is an inclusive range of a sequence.
type Range struct {
	First uint64 `json:"first"`
	Last  uint64 `json:"last"`
}
