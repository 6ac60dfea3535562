package api

import (
	"net/http"
	"regexp"
	"strconv"
	"strings"

	"skerry/fsm"
)

// right is what a request needs, and what is recorded of it.
type right struct {
	role fsm.Role // 0 where nobody needs a token
	// change is what the request does to the site, for people, with names of its path in
	// braces. "" is for one that changes nothing, or whose action records it itself.
	change string
	// leaderless is for what is done where nobody leads, so that it cannot be recorded: the
	// node's log names it.
	leaderless bool
}

// rights are those of all routes of a secured site. What is not here only an admin may do.
var rights = map[string]right{
	"GET /":                {},
	"POST /":               {},
	"PUT /":                {},
	"DELETE /":             {},
	"GET /{$}":             {}, // the page itself asks who has no token to log in
	"GET /console/{file}":  {},
	"POST /{$}":            {},
	"POST /logout":         {},
	"GET /ca.pem":          {},
	"GET /v1/openapi.yaml": {},
	"GET /healthz":         {},
	"GET /readyz":          {},
	"POST /v1/join":        {}, // these two prove themselves by a token that was typed
	"POST " + loginPath:    {},

	"GET /metrics":                         {role: fsm.Viewer},
	"GET /v1/readings":                     {role: fsm.Viewer},
	"GET /v1/readings/{device}/{resource}": {role: fsm.Viewer},
	"GET /v1/watch":                        {role: fsm.Viewer},
	"GET /v1/latest":                       {role: fsm.Viewer},
	"GET /v1/windows":                      {role: fsm.Viewer},
	"GET /v1/attention":                    {role: fsm.Viewer},
	"GET /v1/cameras":                      {role: fsm.Viewer},
	"GET /v1/devices":                      {role: fsm.Viewer},
	"GET /v1/devices/{device}":             {role: fsm.Viewer},
	"GET /v1/devices/{device}/desired":     {role: fsm.Viewer},
	"GET /v1/devices/{device}/reported":    {role: fsm.Viewer},
	"GET /v1/frames":                       {role: fsm.Viewer},
	"GET /v1/frames/{seq}":                 {role: fsm.Viewer},
	"GET /v1/tasks":                        {role: fsm.Viewer},
	"GET /v1/tasks/{id}":                   {role: fsm.Viewer},
	"GET /v1/cloud":                        {role: fsm.Viewer},
	"GET /v1/retention":                    {role: fsm.Viewer},
	"GET /v1/status":                       {role: fsm.Viewer},
	"GET /v1/site":                         {role: fsm.Viewer},
	"GET /v1/events":                       {role: fsm.Viewer},
	"GET /v1/members":                      {role: fsm.Viewer},

	"POST /v1/readings":                      {role: fsm.Operator},
	"POST /v1/cloud/sync":                    {role: fsm.Operator},
	"PUT /v1/devices/{device}":               {role: fsm.Operator, change: "registers device {device}"},
	"DELETE /v1/devices/{device}":            {role: fsm.Operator, change: "removes device {device} from the registry"},
	"POST /v1/devices/{device}/keys":         {role: fsm.Operator, change: "gives device {device} a key"},
	"DELETE /v1/devices/{device}/keys":       {role: fsm.Operator, change: "revokes all keys of device {device}"},
	"DELETE /v1/devices/{device}/keys/{key}": {role: fsm.Operator, change: "revokes key {key} of device {device}"},
	"PUT /v1/devices/{device}/desired":       {role: fsm.Operator, change: "changes what device {device} shall be like"},
	"DELETE /v1/devices/{device}/desired":    {role: fsm.Operator, change: "deletes what device {device} shall be like"},
	"POST /v1/tasks":                         {role: fsm.Operator, change: "adds a task"},
	"DELETE /v1/tasks/{id}":                  {role: fsm.Operator, change: "cancels task {id}"},

	"PUT /v1/retention":                {role: fsm.Admin, change: "changes what the site keeps"}, // an age of a second erases all
	"DELETE /v1/devices/{device}/data": {role: fsm.Admin, change: "erases what device {device} has sent"},
	"DELETE /v1/data":                  {role: fsm.Admin, change: "erases what devices {device} have sent"},
	"POST /v1/cloud/reship":            {role: fsm.Admin, change: "has the site ship into new tables"},
	"GET /v1/snapshot":                 {role: fsm.Admin}, // it holds all secrets
	"GET " + tokensPath:                {role: fsm.Admin},
	"POST " + tokensPath:               {role: fsm.Admin},
	"DELETE " + tokensPath + "/{id}":   {role: fsm.Admin, change: "removes token {id}"},
	"DELETE /v1/members/{name}":        {role: fsm.Admin, change: "removes gateway {name}"},
	"POST /v1/members/{name}/vote":     {role: fsm.Admin, change: "changes whether gateway {name} may vote"},
	"POST /v1/lead":                    {role: fsm.Admin, change: "has another gateway lead"},
	"POST /v1/leave":                   {role: fsm.Admin, change: "takes gateway {node} out of the site"},
	"POST /v1/snapshot/key":            {role: fsm.Admin, change: "makes a new recovery key"},
	"POST /v1/vacate":                  {role: fsm.Admin}, // of a node that has no site any more
	"GET /v1/recover":                  {role: fsm.Admin},
	"POST /v1/recover":                 {role: fsm.Admin, change: "has gateway {node} go on alone", leaderless: true},
}

// admit checks that who asks may do what a route does, and records it where it changes the
// site. A request that cannot be recorded is not served.
func (d *door) admit(route string, r *http.Request) error {
	if !d.Secured {
		return nil
	}
	method := r.Method
	if method == http.MethodHead {
		method = http.MethodGet
	}
	need, known := rights[method+" "+route]
	if !known {
		need.role = fsm.Admin
	}
	if need.role == 0 {
		return nil
	}
	who, err := d.asker(r)
	if err != nil {
		return err
	}
	if who.role < need.role {
		return problemf(http.StatusForbidden, "role", "this needs a token with role %s, and yours has role %s: have an admin make one with skerry token create --role %[1]s", need.role, who.role)
	}
	if need.change == "" {
		return nil
	}
	change := d.changeText(need.change, r)
	if !need.leaderless {
		return d.record(r, change)
	}
	d.Logger.Info("a change was ordered", "by", who.name, "change", change)
	return nil
}

var inBraces = regexp.MustCompile(`\{\w+\}`)

// changeText fills the names of a request into the text of a change.
func (d *door) changeText(text string, r *http.Request) string {
	return inBraces.ReplaceAllStringFunc(text, func(name string) string {
		name = name[1 : len(name)-1]
		switch {
		case name == "node":
			return d.Site.Status().Node
		case r.PathValue(name) != "":
			return plainOrQuoted(r.PathValue(name))
		}
		return plainOrQuoted(r.URL.Query().Get(name))
	})
}

// plainOrQuoted is a name as it is where it is one plain word, so that none can look like more
// than a name.
func plainOrQuoted(name string) string {
	quoted := strconv.Quote(name)
	if name == "" || strings.Contains(name, " ") || quoted != `"`+name+`"` {
		return quoted
	}
	return name
}
