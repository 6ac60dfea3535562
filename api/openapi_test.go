package api_test

import (
	"net/http"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"skerry/api"
)

// operation is what tests need of one in openapi.yaml.
type operation struct {
	Security    []struct{ Token []string }
	Parameters  []parameter
	RequestBody struct {
		Content map[string]struct{ Example any }
	} `yaml:"requestBody"`
}

type parameter struct {
	Ref      string `yaml:"$ref"`
	Name, In string
	Required bool
	Example  string
	Schema   struct{ Enum []string }
}

// operations are those of the document by method and path, with what they inherit and refer to.
func operations(tb testing.TB) map[string]*operation {
	tb.Helper()
	text, err := os.ReadFile("openapi.yaml")
	if err != nil {
		tb.Fatal(err)
	}
	var doc struct {
		Security []struct{ Token []string }
		Paths    map[string]struct {
			Description string
			Parameters  []parameter
			Methods     map[string]*operation `yaml:",inline"`
		}
		Components struct{ Parameters map[string]parameter }
	}
	if err := yaml.Unmarshal(text, &doc); err != nil {
		tb.Fatal(err)
	}
	all := map[string]*operation{}
	for route, item := range doc.Paths {
		for method, op := range item.Methods {
			if op.Security == nil {
				op.Security = doc.Security
			}
			op.Parameters = append(op.Parameters, item.Parameters...)
			for i, p := range op.Parameters {
				if p.Ref != "" {
					op.Parameters[i] = doc.Components.Parameters[path.Base(p.Ref)]
				}
			}
			all[strings.ToUpper(method)+" "+route] = op
		}
	}
	return all
}

// role is "" for an operation that needs no lasting token.
func (o *operation) role() string {
	if len(o.Security) == 0 {
		return ""
	}
	return strings.Join(o.Security[0].Token, " ")
}

func TestTheDocumentHasTheRoutesAndRolesOfTheDoor(t *testing.T) {
	documented := operations(t)
	for route, want := range api.Roles() {
		if op := documented[route]; op == nil {
			t.Errorf("openapi.yaml lacks %s", route)
		} else if got := op.role(); got != want {
			t.Errorf("%s has role %q in openapi.yaml, and %q at the door", route, got, want)
		}
		delete(documented, route)
	}
	for route := range documented {
		t.Errorf("the door lacks %s", route)
	}
}

// The door names the parameters of a route when it refuses another one.
func TestTheDocumentHasTheParametersOfTheDoor(t *testing.T) {
	d := open(t, &stub{}, nil)
	named := regexp.MustCompile(`here: use ([^"]+)`)
	for route, op := range operations(t) {
		var got, want []string
		for _, p := range op.Parameters {
			if p.In == "query" {
				got = append(got, p.Name)
			}
		}
		method, target, _ := strings.Cut(route, " ")
		if target == "/" { // the page refuses none
			continue
		}
		if m := named.FindSubmatch(d.do(method, target+"?other=1", "", "").body); m != nil {
			want = strings.Split(string(m[1]), ", ")
		}
		slices.Sort(got)
		slices.Sort(want)
		if !slices.Equal(got, want) {
			t.Errorf("%s has parameters %v in openapi.yaml, and %v at the door", route, got, want)
		}
	}
}

func TestTheDocumentIsServedToEverybody(t *testing.T) {
	res := open(t, &stub{}, asks).get("/v1/openapi.yaml")
	res.want(t, http.StatusOK, nil)
	if !strings.HasPrefix(string(res.body), "openapi: 3.1") {
		t.Errorf("got %.40q, want the document", res.body)
	}
}
