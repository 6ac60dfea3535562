package api

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"skerry/cluster/wait"
	"skerry/fsm"
)

// door is the handler of all routes.
type door struct {
	Config
	requests *requestMetrics
	watchers chan struct{} // holds one of each open watch
	gzips    quota
	key      siteKey

	thumbnails *thumbnails
	attention  *lastAttention
}

// New is the handler of the node's HTTP contract. It fails when cfg lacks
// something or its registry already has the door's collectors.
func New(cfg Config) (http.Handler, error) {
	if err := cfg.validate(); err != nil {
		return nil, err
	}
	requests, err := register(&cfg)
	if err != nil {
		return nil, err
	}
	d := &door{Config: cfg, requests: requests, watchers: make(chan struct{}, maxWatchers), gzips: make(quota, maxGzips)}
	d.thumbnails, d.attention = newThumbnails(), &lastAttention{turn: wait.NewTurn()}
	mux := http.NewServeMux()
	long := quotas()
	for pattern, m := range d.routes() {
		if q, ok := long[pattern]; ok {
			m["GET"] = q.bound(m["GET"])
		}
		mux.Handle(pattern, d.serve(pattern, m))
	}
	// Without it any page in an operator's browser could post to a node on the
	// same machine. Programs send no Origin and are not touched.
	guard := http.NewCrossOriginProtection()
	guard.SetDenyHandler(http.HandlerFunc(refuseForeign))
	served := d.dated(guard.Handler(plainPaths(mux)))
	if cfg.Hosts == nil {
		return served, nil
	}
	return ownHosts(cfg.Hosts, served), nil
}

// dated puts the site's time into answers, for devices that set their clocks by
// it. A node that does not know the time tells none (RFC 9110 section 6.6.1).
// It also sets the headers that keep a browser from running an answer.
func (d *door) dated(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// What devices sent is shown by browsers, and never run in the name of who looks at it.
		w.Header().Set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'; sandbox")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header()["Date"] = nil
		if now, known := d.Site.Time(); known {
			w.Header().Set("Date", now.UTC().Format(http.TimeFormat))
		}
		next.ServeHTTP(w, r)
	})
}

// plainPaths refuses the paths that a ServeMux would redirect to a shorter one. Clients follow
// with the same method, so an empty name in DELETE /v1/devices//keys would remove device "keys".
func plainPaths(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p := r.URL.EscapedPath()
		if !strings.HasPrefix(p, "/") || strings.Contains(p, "//") || strings.Contains(p+"/", "/./") || strings.Contains(p+"/", "/../") {
			writeProblem(w, problemf(http.StatusBadRequest, "path", "a part of the path %q is empty, '.' or '..': is a name missing, or a '/' too many?", p))
			return
		}
		next.ServeHTTP(w, r)
	})
}

func refuseForeign(w http.ResponseWriter, r *http.Request) {
	writeProblem(w, problemf(http.StatusForbidden, "foreign-origin", "a page of %s may not use this site: ask from the node's own address", r.Header.Get("Origin")))
}

// action answers a request or returns an error that has written nothing yet.
type action func(w http.ResponseWriter, r *http.Request) error

// bare is an action that takes no parameters.
func bare(act action) action {
	return func(w http.ResponseWriter, r *http.Request) error {
		if err := parseQuery(r).err(); err != nil {
			return err
		}
		return act(w, r)
	}
}

// methods are the actions of one route by method; GET answers HEAD as well.
type methods map[string]action

func (d *door) routes() map[string]methods {
	return map[string]methods{
		"/v1/readings":                     {"GET": d.getReadings, "POST": d.postReadings},
		"/v1/readings/{device}/{resource}": {"GET": d.getSeries},
		"/v1/watch":                        {"GET": d.getWatch},
		"/v1/latest":                       {"GET": d.getLatest},
		"/v1/windows":                      {"GET": d.getWindows},
		"/v1/attention":                    {"GET": d.getAttention},
		"/v1/cameras":                      {"GET": d.getCameras},
		"/v1/devices":                      {"GET": d.getDevices},
		"/v1/devices/{device}":             {"GET": d.getDevice, "PUT": bare(d.putDevice), "DELETE": bare(d.deleteDevice)},
		"/v1/devices/{device}/keys":        {"POST": d.postKey, "DELETE": bare(d.deleteKey)},
		"/v1/devices/{device}/keys/{key}":  {"DELETE": bare(d.deleteKey)},
		"/v1/devices/{device}/desired":     {"GET": d.getDocument(fsm.Desired), "PUT": d.putDesired, "DELETE": bare(d.deleteDesired)},
		"/v1/devices/{device}/reported":    {"GET": d.getDocument(fsm.Reported)},
		"/v1/frames":                       {"GET": d.getFrames},
		"/v1/frames/{seq}":                 {"GET": d.getFrame},
		"/v1/tasks":                        {"GET": d.getTasks, "POST": bare(d.postTask)},
		"/v1/tasks/{id}":                   {"GET": d.getTask, "DELETE": bare(d.deleteTask)},
		"/v1/cloud":                        {"GET": bare(d.getCloud)},
		"/v1/cloud/reship":                 {"POST": bare(d.postReship)},
		"/v1/cloud/sync":                   {"POST": bare(d.postSync)},
		"/v1/devices/{device}/data":        {"DELETE": bare(d.deleteData)},
		"/v1/data":                         {"DELETE": d.deleteMatching},
		"/v1/retention":                    {"GET": d.getRetention, "PUT": bare(d.putRetention)},
		"/v1/status":                       {"GET": bare(d.getStatus)},
		"/v1/site":                         {"GET": bare(d.getSite)},
		"/v1/events":                       {"GET": d.getEvents},
		"/v1/members":                      {"GET": bare(d.getMembers)},
		"/v1/members/{name}":               {"DELETE": d.deleteMember},
		"/v1/members/{name}/vote":          {"POST": bare(d.postVote)},
		"/v1/lead":                         {"POST": bare(d.postLead)},
		"/v1/snapshot/key":                 {"POST": bare(d.postRecoveryKey)},
		"/v1/snapshot":                     {"GET": bare(d.getSnapshot)},
		"/v1/join":                         {"POST": bare(d.postJoin)},
		"/v1/vacate":                       {"POST": bare(d.postVacate)},
		"/v1/leave":                        {"POST": bare(d.postLeave)},
		loginPath:                          {"POST": bare(d.postLogin)},
		tokensPath:                         {"GET": bare(d.getTokens), "POST": bare(d.postToken)},
		tokensPath + "/{id}":               {"DELETE": bare(d.deleteToken)},
		"/ca.pem":                          {"GET": bare(d.getAuthority)},
		"/v1/recover":                      {"GET": bare(d.getRemains), "POST": bare(d.postRecover)},
		"/v1/openapi.yaml":                 {"GET": bare(getOpenAPI)},
		"/healthz":                         {"GET": d.getHealth},
		"/readyz":                          {"GET": d.getReady},
		"/metrics":                         {"GET": d.getMetrics()},
		"/{$}":                             {"GET": d.getPage, "POST": d.postSession},
		"/console/{file}":                  {"GET": bare(d.getFile)},
		"/logout":                          {"POST": bare(d.deleteSession)},
		"/":                                {"GET": d.getNothing, "POST": d.getNothing, "PUT": d.getNothing, "DELETE": d.getNothing},
	}
}

// serve runs the action of the request's method, writes its error as a problem
// and counts the request under its route.
func (d *door) serve(route string, m methods) http.Handler {
	allowed := make([]string, 0, len(m)+1)
	for method := range m {
		allowed = append(allowed, method)
	}
	if m["GET"] != nil {
		allowed = append(allowed, "HEAD")
	}
	slices.Sort(allowed)
	allow := strings.Join(allowed, ", ")
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		begun := time.Now()
		rec := &recorder{ResponseWriter: w}
		defer func() { d.requests.count(route, r.Method, rec.code(), time.Since(begun)) }()
		act := m[r.Method]
		if r.Method == http.MethodHead {
			act = m["GET"]
		}
		if act == nil {
			rec.Header().Set("Allow", allow)
			writeProblem(rec, problemf(http.StatusMethodNotAllowed, "method", "%s is not for %s: use %s", r.Method, r.URL.Path, allow))
			return
		}
		if !utf8.ValidString(r.URL.Path) {
			writeProblem(rec, problemf(http.StatusBadRequest, "path", "the path %q is not UTF-8: names are", r.URL.Path))
			return
		}
		err := d.admit(route, r)
		if err == nil {
			err = d.compress(act, rec, r)
		}
		if err != nil {
			d.fail(rec, r, err)
		}
	})
}

// fail answers with the problem that err is; faults of this node go to its log
// as well, all else is for the client and /metrics alone. An answer that has begun cannot
// be taken back: its connection is cut, so that nobody takes it for whole.
func (d *door) fail(w *recorder, r *http.Request, err error) {
	p := problemOf(err)
	if p.Status == http.StatusInternalServerError {
		d.Logger.Error("request not answered", "method", r.Method, "path", r.URL.Path, "err", err)
	}
	if w.status != 0 {
		panic(http.ErrAbortHandler)
	}
	writeProblem(w, p)
}

// getNothing answers for paths without a route.
func (d *door) getNothing(_ http.ResponseWriter, r *http.Request) error {
	if strings.HasPrefix(r.URL.Path, "/v1/readings/") {
		return problemf(http.StatusNotFound, "route", "a series is /v1/readings/{device}/{resource}: write each '/' inside a device's name as %%2F")
	}
	return problemf(http.StatusNotFound, "route", "there is no %s: see /v1/openapi.yaml for the routes", r.URL.Path)
}

// recorder remembers the status of an answer; 0 is none yet.
type recorder struct {
	http.ResponseWriter
	status int
}

func (r *recorder) WriteHeader(status int) {
	if r.status == 0 {
		r.status = status
	}
	r.ResponseWriter.WriteHeader(status)
}

func (r *recorder) Write(b []byte) (int, error) {
	if r.status == 0 {
		r.status = http.StatusOK
	}
	return r.ResponseWriter.Write(b)
}

// Unwrap lets http.ResponseController reach the connection.
func (r *recorder) Unwrap() http.ResponseWriter { return r.ResponseWriter }

func (r *recorder) code() string {
	if r.status == 0 {
		return "200"
	}
	return fmt.Sprint(r.status)
}
