package cluster

import (
	"errors"

	"skerry/cluster/datadir"
	"skerry/cluster/replica"
	"skerry/cluster/rowstore"
	"skerry/cluster/sitefile"
)

var (
	// ErrNoLeader: nothing was sent, so nothing was stored.
	ErrNoLeader = errors.New("the site has no leader: a majority of its nodes must be up and see each other")
	// ErrNotReady: this node has nothing to answer from. The wrapping error says why.
	ErrNotReady = errors.New("this node is not ready")
	// ErrUnknown: the command was sent and its fate is not known. The same
	// command, with the same keys, may be proposed again.
	ErrUnknown = errors.New("the outcome is not known yet: send the same message again")
	// ErrOverloaded: a queue is at its bound; nothing was stored.
	ErrOverloaded = errors.New("too much is waiting to be stored: send again later")
	// ErrDiskFull: nothing was stored; the site takes readings again by itself
	// when there is room.
	ErrDiskFull = errors.New("the disks of the site are full and nothing was stored: send again later; skerry retention set, or larger disks, make room")
	// ErrNotLeader: a duty's proposal on a node that does not lead in its term.
	ErrNotLeader = errors.New("this node does not lead in that term")
	// ErrNoMajority: a change of the members that would end the site.
	ErrNoMajority = errors.New("the site would be left without a majority")
	// ErrNoMember: an order about a node that is not in the site.
	ErrNoMember = errors.New("no node of this name is in the site: skerry members shows those there are")
	// ErrNoVote: the lead is to go to a node that cannot take it.
	ErrNoVote = errors.New("only a node with a vote can lead")
	// ErrNotHanded: the lead stays where it is.
	ErrNotHanded = errors.New("the lead was not handed on")
	// ErrLevel: a command that came with a later level than the site's. The
	// wrapping error names the servers to upgrade.
	ErrLevel = errors.New("not all nodes of the site know this yet")

	// ErrCursor: a cursor that no page gave.
	ErrCursor = replica.ErrCursor
	// ErrTooMuch: an answer would take more work or memory than one request may.
	ErrTooMuch = replica.ErrTooMuch
	// ErrClosed: the node is stopping.
	ErrClosed = replica.ErrClosed
	// ErrBusy: too many read the history from files at once.
	ErrBusy = replica.ErrBusy
	// ErrOldCopy: the data directory is one of before, restored from an image or
	// copied: the server of this name did more since than it remembers.
	ErrOldCopy = datadir.ErrOldCopy
	// ErrDropped: rows that a snapshot file was to hold were dropped while it was
	// written.
	ErrDropped = sitefile.ErrDropped
	// ErrMissing: this node does not hold the rows and no peer gave them.
	ErrMissing = rowstore.ErrMissing
)
