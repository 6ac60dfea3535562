// Package health makes the verdict on a site from what its gateways say of themselves: one
// sentence, what is wrong, the most important first, and what somebody is to do about it. All
// that people see of a site's health is made here, so that it is the same everywhere. Package
// cluster asks the gateways. What the leader acts on is package survey's.
package health

// Report is what a gateway says of itself. Fields are only added.
type Report struct {
	State   string  `json:"state"` // leader, follower, candidate, waiting, recovering or removed
	Term    uint64  `json:"term"`
	Unready string  `json:"unready,omitempty"` // why it does not serve, "" where it does
	Version string  `json:"version"`
	Level   uint32  `json:"level"` // the newest fsm.Level that it knows
	Uptime  float64 `json:"uptime_seconds"`

	Clock string `json:"clock"` // ok, unknown, or how far it is off
	Disk  Disk   `json:"disk"`

	Applied uint64 `json:"applied_index"`
	Missing uint64 `json:"missing"` // cuts whose rows it still fetches
	// PerSecond is how many readings the site takes; only the leader knows.
	PerSecond float64 `json:"readings_per_second"`
	// Refusing is set at a leader that takes no readings: no majority has room.
	Refusing  bool    `json:"refusing,omitempty"`
	Exposed   int     `json:"exposed_devices,omitempty"` // devices whose keys a stolen gateway had
	NamesFull float64 `json:"names_full"`                // part of the room for names that is taken
	Diverged  bool    `json:"diverged"`                  // the states differ, and none is a majority's
	// OtherHistory are gateways of another history of the site that it hears of.
	OtherHistory []string `json:"other_history,omitempty"`
	Parts        Parts    `json:"parts,omitzero"` // what runs beside the agreement
}

// Disk is the room that a gateway has.
type Disk struct {
	State         string   `json:"state"` // ok, short or full
	Free          int64    `json:"free"`  // bytes
	Total         int64    `json:"total"`
	DaysUntilFull *float64 `json:"days_until_full"` // nil while unknown
}

// Parts is what the parts of a gateway say that package cluster does not know.
type Parts struct {
	Bucket  *Bucket        `json:"bucket,omitempty"`  // nil without one
	Webhook *Webhook       `json:"webhook,omitempty"` // nil without one
	Cameras []FailedCamera `json:"failed_cameras,omitempty"`
	Backup  *FailedBackup  `json:"failed_backup,omitempty"`
}

// FailedCamera is a camera that gives no pictures.
type FailedCamera struct {
	Device  string `json:"device"`
	Failure string `json:"failure"`
}

// FailedBackup is a nightly snapshot file that was not written.
type FailedBackup struct {
	Dir     string `json:"dir"`
	Failure string `json:"failure"`
}

// Webhook is what a gateway knows of the verdicts that went to the webhook.
type Webhook struct {
	Sent     uint64 `json:"sent"`     // how many, from all gateways
	Digest   string `json:"digest"`   // of the last one
	Failures uint64 `json:"failures"` // this gateway's tries since
}

// Bucket is how the site stands with its bucket, as one gateway sees it.
type Bucket struct {
	Behind  float64 `json:"behind_seconds"`    // the age of the oldest row that the bucket lacks, 0 for none
	Backlog uint64  `json:"backlog_readings"`  // that it lacks
	Due     float64 `json:"due_seconds"`       // until they are shipped; 0 for now, or for none
	Failure string  `json:"failure,omitempty"` // why nothing is shipped; only the leader knows
	Stopped bool    `json:"stopped,omitempty"` // until somebody mends that
}
