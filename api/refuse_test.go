package api_test

import (
	"net/http"
	"strings"
	"testing"

	"skerry/fsm"
)

func TestAWrongRequestIsNotTakenForAnother(t *testing.T) {
	d, _ := openNode(t, nil)
	for _, c := range []struct{ name, method, path, body, kind, advice string }{
		{"null does not lift all bounds", "PUT", "/v1/retention", " null", "retention", "object"},
		{"nor moves the lead", "POST", "/v1/lead", "null", "lead", "object"},
		{"no word on a vote does not take it", "POST", "/v1/members/n1/vote", "{}", "vote", "missing"},
		{"an empty name does not mean the device that is called keys", "DELETE", "/v1/devices//keys", "", "path", "empty"},
		{"a dot does not mean all keys", "DELETE", "/v1/devices/pump/keys/.", "", "path", "empty"},
		{"nor two the device", "DELETE", "/v1/devices/pump/keys/..", "", "path", "empty"},
		{"a cursor does not hide a wrong seq", "GET", "/v1/readings?cursor=1&after=x", "", "parameter", "after"},
		{"a name that no task can have is no fault of the node", "DELETE", "/v1/tasks/" + strings.Repeat("a", 65), "", "task", "65 bytes"},
	} {
		t.Run(c.name, func(t *testing.T) {
			d.do(c.method, c.path, "", c.body).problem(t, http.StatusBadRequest, c.kind, c.advice)
		})
	}
}

func TestALoginThatCanNeverSucceedIsNotToldToTryAgain(t *testing.T) {
	s := openSecured(t)
	typed := s.token(fsm.AddTokenCommand{Role: fsm.Viewer, Uses: 5, Lasts: minute})
	login := func(end string) reply {
		return s.as(typed, "POST", "/v1/login", `{"name":"anna","hash":"`+strings.Repeat("a", 63)+end+`"}`)
	}
	login("0").want(t, http.StatusOK, nil)
	login("1").problem(t, http.StatusConflict, "exists", "new secret") // it has the same ID
	login("0").want(t, http.StatusOK, nil)
	s.node.MustPropose(fsm.RemoveTokensCommand{ID: "aaaaaaaa"})
	login("0").problem(t, http.StatusConflict, "exists", "new secret")
}
