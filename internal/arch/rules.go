package arch

import "strings"

// Module is the prefix of skerry's own import paths.
const Module = "skerry"

// room is a folder with all below it and the rooms of skerry it may import.
// The folder itself is always allowed.
type room struct {
	dir     string
	sees    []string
	exactly bool // sees only: not even its own sub-rooms
}

// rooms are asked in this order: the first that holds a file decides.
var rooms = []room{
	{dir: "fsm/segment", sees: []string{"fsm"}, exactly: true},
	{dir: "fsm/shared"},
	{dir: "fsm/window"},
	{dir: "fsm", sees: []string{"fsm/shared", "fsm/window"}, exactly: true},
	{dir: "cluster/address", sees: []string{"fsm"}},
	{dir: "cluster/archive"},
	{dir: "cluster/crowd"},
	{dir: "cluster/disk"},
	{dir: "cluster/gentle"},
	{dir: "cluster/gossip", sees: []string{"cluster/crowd"}},
	{dir: "cluster/health"},
	{dir: "cluster/liblog", sees: []string{"cluster/transport"}},
	{dir: "cluster/logstore", sees: []string{"cluster/disk"}},
	{dir: "cluster/pki"},
	{dir: "cluster/replica", sees: []string{"cluster/disk", "cluster/gentle", "cluster/rowstore", "cluster/wait", "fsm", "fsm/segment"}},
	{dir: "cluster/rowstore", sees: []string{"cluster/disk", "cluster/wait", "fsm", "fsm/segment"}},
	{dir: "cluster/datadir", sees: []string{"cluster/disk", "cluster/logstore/slots", "cluster/pki", "cluster/wait", "fsm"}},
	{dir: "cluster/sitefile", sees: []string{"cluster/archive", "cluster/datadir", "cluster/disk", "cluster/logstore", "cluster/pki", "cluster/replica", "cluster/rowstore", "cluster/transport", "cluster/upkeep", "fsm", "fsm/segment"}},
	{dir: "cluster/space", sees: []string{"cluster/disk"}},
	{dir: "cluster/survey", sees: []string{"cluster/replica", "cluster/rowstore", "cluster/space", "cluster/transport", "fsm"}},
	{dir: "cluster/transport", sees: []string{"cluster/crowd"}},
	{dir: "cluster/trust", sees: []string{"cluster/replica", "cluster/transport", "fsm"}},
	{dir: "cluster/upkeep", sees: []string{"cluster/datadir", "cluster/disk", "cluster/gentle", "cluster/replica", "cluster/rowstore", "cluster/space", "cluster/transport", "cluster/wait", "fsm", "fsm/segment"}},
	{dir: "cluster/wait"},
	{dir: "cluster", sees: []string{"fsm", "fsm/segment"}},
	{dir: "coap/recent"},
	{dir: "coap/refusal", sees: []string{"cluster", "fsm", "coap/message", "coap/senml"}},
	{dir: "coap/senml", sees: []string{"fsm"}},
	{dir: "coap/admission", sees: []string{"fsm"}},
	{dir: "coap/block", sees: []string{"coap/message", "coap/recent"}},
	{dir: "coap/client", sees: []string{"coap/block", "coap/message"}},
	{dir: "coap/datagram"},
	{dir: "coap/diary", sees: []string{"fsm", "coap/message", "coap/recent", "coap/refusal"}},
	{dir: "coap/directory", sees: []string{"fsm", "coap/link", "coap/message", "coap/refusal"}},
	{dir: "coap/exchange", sees: []string{"coap/message"}},
	{dir: "coap/link"},
	{dir: "coap/message"},
	{dir: "coap/observe", sees: []string{"coap/message"}},
	{dir: "coap/secure", sees: []string{"coap/datagram", "coap/recent"}},
	{dir: "coap/single", sees: []string{"fsm", "coap/message", "coap/refusal", "coap/senml"}},
	{dir: "coap/stream", sees: []string{"coap/message"}},
	{dir: "coap", sees: []string{"cluster", "fsm"}},
	{dir: "device/camera", sees: []string{"cluster", "fsm"}},
	{dir: "device", sees: []string{"cluster", "fsm"}},
	{dir: "task", sees: []string{"cluster", "fsm"}},
	{dir: "cloudsync/target"},
	{dir: "cloudsync/delta", sees: []string{"fsm"}},
	{dir: "cloudsync", sees: []string{"cluster", "cluster/gentle", "fsm", "fsm/segment"}},
	{dir: "api/console", sees: []string{"cluster/health", "cluster/health/language", "fsm"}},
	{dir: "api/webhook", sees: []string{"cluster/health"}},
	{dir: "api", sees: []string{"cluster", "cluster/crowd", "cluster/health", "cluster/health/language", "cluster/pki", "cluster/wait", "fsm", "fsm/segment"}},
}

// unruled are folders that may import any room: the program joins them all, and
// internal and e2e are there for tests.
var unruled = []string{"cmd", "internal", "e2e"}

// door is a dependency, with all paths below it, and the only folders that may
// import it.
type door struct {
	path string
	by   []string
}

var doors = []door{
	{"filippo.io/age", []string{"cluster"}},
	{"github.com/hashicorp/raft", []string{"cluster"}},
	{"github.com/hashicorp/raft-autopilot", []string{"cluster"}},
	{"github.com/hashicorp/raft-boltdb", []string{"cluster"}},
	{"github.com/hashicorp/memberlist", []string{"cluster"}},
	{"github.com/plgd-dev/go-coap", []string{"coap/message"}},
	{"github.com/pion/dtls", []string{"coap/secure"}},
	{"github.com/vishvananda/netlink", []string{"cluster"}},
	{"github.com/parquet-go", []string{"fsm/segment", "cloudsync"}},
	{"github.com/aws", []string{"cloudsync/target"}},
	{"github.com/hanwen/go-fuse", []string{"internal/faultfs"}},
	{"github.com/urfave/cli", []string{"cmd"}},
	{"github.com/anishathalye/porcupine", []string{"internal"}},
	{"github.com/pelletier/go-toml", []string{"cmd"}},
}

// pure are the folders that are a function of their input.
var pure = []string{"fsm", "fsm/shared", "fsm/window"}

// impure are packages of the standard library that would let the outside world
// into them, where the same commands must give the same state everywhere.
var impure = []string{"os", "net", "math/rand", "crypto/rand", "log", "runtime"}

// within tells whether path is dir or lies below it.
func within(path, dir string) bool {
	return path == dir || strings.HasPrefix(path, dir+"/")
}

func withinAny(path string, dirs []string) bool {
	for _, dir := range dirs {
		if within(path, dir) {
			return true
		}
	}
	return false
}
