package enroll

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"skerry/api"
	"skerry/cluster"
	"skerry/cluster/datadir"
	"skerry/cluster/disk"
	"skerry/cluster/health"
	"skerry/cluster/health/language"
	"skerry/fsm"
)

// Empty is the state of an agent that is in no site, as its status tells it.
const Empty = "empty"

// Paths of the requests that only an agent in no site takes.
const (
	InitPath = "/v1/init"
	JoinPath = "/v1/enter"
)

// Config is what the agent was told.
type Config struct {
	Name    string
	Dir     string // the data directory
	Cluster string // host:port at which it is going to listen for the others; no host for all
	Version string
	// Taken says why no site of a name may begin here, nil where one may: its bucket has one.
	Taken func(ctx context.Context, site string) error
	Log   *slog.Logger
}

// Init is the body of a request to begin a site.
type Init struct {
	Site string `json:"site"`
}

// Begun is the answer. The recovery key is nowhere else.
type Begun struct {
	Site     string `json:"site"`
	Name     string `json:"name"`
	Recovery string `json:"recovery_key"`
}

// Join is the body of a request to join a site.
type Join struct {
	Gateway string `json:"gateway"` // HOST or HOST:PORT of its operators' door
	Token   string `json:"token"`
}

// Joined is the answer.
type Joined struct {
	Site string `json:"site"`
	Name string `json:"name"`
}

// room is the agent while it waits.
type room struct {
	Config
	disk disk.Disk
	turn sync.Mutex // one request at a time changes the directory
	done context.CancelFunc
	in   bool // the directory is that of a gateway; guarded by turn
}

// Wait returns when the data directory is that of a gateway, at once where it is already.
// Errors are ctx's, and those of the directory.
func Wait(ctx context.Context, cfg Config) error {
	unlock, err := datadir.Lock(cfg.Dir)
	if err != nil {
		return err
	}
	defer func() { _ = unlock() }() // the process may take it again
	r := &room{Config: cfg, disk: disk.NewOS(cfg.Dir)}
	if err := datadir.Clear(r.disk, cfg.Log); err != nil {
		return err
	}
	if _, err := datadir.Whose(r.disk); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	ctx, r.done = context.WithCancel(ctx)
	defer r.done()
	s, err := api.ListenLocal(cfg.Dir, r.handler(), cfg.Log)
	if err != nil {
		return err
	}
	cfg.Log.Info("waits: "+r.waitsFor(), "data", cfg.Dir)
	if err := s.Run(ctx); err != nil {
		return err
	}
	r.turn.Lock()
	defer r.turn.Unlock()
	if !r.in {
		return context.Cause(ctx)
	}
	return nil
}

func (r *room) waitsFor() string {
	return "this gateway is in no site yet: sudo skerry init --site NAME begins one with it, sudo skerry join GATEWAY TOKEN has it join one"
}

func (r *room) handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /v1/status", func(w http.ResponseWriter, _ *http.Request) {
		status := struct {
			cluster.Status
			Verdict health.Verdict `json:"verdict"`
		}{Status: cluster.Status{Node: r.Name, State: Empty, Unready: r.waitsFor(), Version: r.Version}}
		reason := health.Reason{
			Code: "no-site", Node: r.Name, Text: language.Verbatim("this gateway takes no readings"),
			Do: language.Verbatim("sudo skerry init --site NAME begins a site with it, sudo skerry join GATEWAY TOKEN has it join one"),
		}
		headline := language.Say("{0} is in no site yet", r.Name)
		status.Verdict = health.Verdict{Level: health.Down, Sentence: headline.String(), Headline: headline, Do: reason.Do, Reasons: []health.Reason{reason}}
		answer(w, http.StatusOK, status)
	})
	mux.HandleFunc("POST "+InitPath, func(w http.ResponseWriter, req *http.Request) { serve(r, w, req, r.begin) })
	mux.HandleFunc("POST "+JoinPath, func(w http.ResponseWriter, req *http.Request) { serve(r, w, req, r.join) })
	mux.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) {
		refuse(w, http.StatusServiceUnavailable, errors.New(r.waitsFor()))
	})
	return mux
}

// serve has one request change the directory, and ends the wait when it has.
func serve[In, Out any](r *room, w http.ResponseWriter, req *http.Request, do func(context.Context, In) (Out, error)) {
	var in In
	if err := json.NewDecoder(http.MaxBytesReader(w, req.Body, 64<<10)).Decode(&in); err != nil {
		refuse(w, http.StatusBadRequest, err)
		return
	}
	r.turn.Lock()
	defer r.turn.Unlock()
	if r.in {
		refuse(w, http.StatusConflict, errors.New("this gateway is entering a site already: see skerry status"))
		return
	}
	out, err := do(req.Context(), in)
	if err != nil {
		refuse(w, http.StatusConflict, err)
		return
	}
	r.in = true
	answer(w, http.StatusOK, out)
	// What is in hand is answered before the server ends.
	r.done()
}

func answer(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // a client that is gone cannot be told more
}

func refuse(w http.ResponseWriter, status int, err error) {
	w.Header().Set("Content-Type", "application/problem+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]any{"title": http.StatusText(status), "status": status, "detail": err.Error()})
}

// begin makes this gateway the first of a site.
func (r *room) begin(ctx context.Context, in Init) (Begun, error) {
	if r.Taken != nil {
		ctx, cancel := context.WithTimeout(ctx, time.Minute)
		defer cancel()
		if err := r.Taken(ctx, in.Site); err != nil {
			return Begun{}, err
		}
	}
	recovery, err := cluster.Begin(r.disk, in.Site, r.Name)
	if err != nil {
		return Begun{}, err
	}
	r.Log.Info("begins a site", "site", in.Site, "node", r.Name)
	return Begun{in.Site, r.Name, recovery.String()}, nil
}

// join asks a gateway of a site to let this one in.
func (r *room) join(ctx context.Context, in Join) (Joined, error) {
	a, err := cluster.Apply(r.disk, r.Name)
	if err != nil {
		return Joined{}, err
	}
	w, err := askToEnter(ctx, in, cluster.Newcomer{ID: a.ID(), Address: r.Cluster, Level: fsm.NewestLevel})
	if err != nil {
		return Joined{}, err
	}
	host, _, err := net.SplitHostPort(in.Gateway)
	if err != nil {
		host = in.Gateway
	}
	if err := a.Enter(w, []string{host}); err != nil {
		return Joined{}, fmt.Errorf("the site let this gateway in, and its data directory cannot be written: mend that and join again: %w", err)
	}
	r.Log.Info("joins a site", "site", w.Site, "node", r.Name)
	return Joined{w.Site, r.Name}, nil
}
