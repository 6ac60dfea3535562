// Package console is the page that people see of a site in a browser: its files, and as much of
// it as the gateway writes itself, so that it says how the site is without JavaScript too. What
// lives on the page is in web, what others wrote in npm.
package console

import (
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"html/template"
	"io"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"skerry/cluster/health"
	"skerry/cluster/health/language"
	"skerry/fsm"
)

// Rows is how many readings the gateway writes into the page.
const Rows = 20

// maxValue is how many bytes of a value it writes.
const maxValue = 256

// Page is what the gateway writes of the page itself.
type Page struct {
	language.Language
	Site, Node string
	Now        time.Time
	Verdict    health.Verdict // in that language
	Find       string         // words that the readings are found by
	Readings   []Reading
	More       bool // there are more than these

	Overview  any      // the answer of GET /v1/site, for encoding/json
	Latest    any      // that of GET /v1/latest for Rows, and the seq that it is of; nil for none
	Secured   bool     // who reads it is logged in
	Role      fsm.Role // what he may do
	CoAPSPort int      // where the node takes devices with keys, 0 for nowhere
}

// Given is what the page's scripts begin with, for encoding/json.
func (p *Page) Given() any {
	others := []map[string]string{}
	for _, l := range language.All() {
		if l.Tag != p.Tag {
			others = append(others, map[string]string{"tag": l.Tag, "name": l.Name()})
		}
	}
	return map[string]any{
		"site": p.Overview, "now": float64(p.Now.UnixMilli()) / 1000, "secured": p.Secured, "role": p.Role.String(), "coaps": p.CoAPSPort,
		"latest": p.Latest, "texts": p.Texts, "languages": others,
	}
}

// Reading is a row of the page.
type Reading struct {
	Device, Resource string
	Value, Unit      string
	Received         time.Time
}

// Login is the page for who is not logged in.
type Login struct {
	language.Language
	Site, Node string
	Problem    string // why the last try failed, "" for the first
}

//go:embed page.html login.html web npm
var files embed.FS

// modules tells the browser which files the names in import statements mean.
const modules = `{"imports":{"preact":"/console/preact.mjs","preact/hooks":"/console/hooks.mjs","htm":"/console/htm.mjs"}}`

var templates = template.Must(template.New("").Funcs(template.FuncMap{
	"modules": func() template.HTML { return `<script type="importmap">` + modules + `</script>` },
	"scripts": scripts,
	"age":     func(now, then time.Time) language.Phrase { return health.Age(max(0, now.Sub(then).Seconds())) },
	"unit":    func(unit string) string { return strings.NewReplacer("Cel", "°C", "%RH", "%").Replace(unit) },
	"gb":      func(bytes int64) string { return fmt.Sprintf("%.1f GB", float64(bytes)/1e9) },
}).ParseFS(files, "*.html"))

// scripts are the modules that the first view imports, directly or not: a browser loads them all at
// once.
var scripts = sync.OnceValue(func() []string {
	imports := regexp.MustCompile(`(?m)^import .* from '\./(.+)'$`)
	names := []string{"preact.mjs", "hooks.mjs", "htm.mjs", "page.js"}
	for i := 0; i < len(names); i++ {
		f, _ := Open(names[i])
		for _, m := range imports.FindAllSubmatch(f.Content, -1) {
			if !slices.Contains(names, string(m[1])) {
				names = append(names, string(m[1]))
			}
		}
	}
	return names
})

// Policy is the Content-Security-Policy of the page: nothing comes from elsewhere, and nothing
// that a device sends is run.
var Policy = func() string {
	allowed := sha256.Sum256([]byte(modules))
	return "default-src 'none'; script-src 'self' 'sha256-" + base64.StdEncoding.EncodeToString(allowed[:]) + "'; " +
		"style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"
}()

// Write writes the page.
func (p *Page) Write(w io.Writer) error { return templates.ExecuteTemplate(w, "page.html", p) }

// Write writes the page.
func (l *Login) Write(w io.Writer) error { return templates.ExecuteTemplate(w, "login.html", l) }

// File is a file that the page consists of.
type File struct {
	Content []byte
	Type    string
	ETag    string
}

var types = map[string]string{
	".css": "text/css; charset=utf-8", ".js": "text/javascript; charset=utf-8", ".mjs": "text/javascript; charset=utf-8", ".svg": "image/svg+xml",
}

// Open is the file of a name; ok is false where there is none.
func Open(name string) (f File, ok bool) {
	f.Type = types[path.Ext(name)]
	for _, dir := range []string{"web", "npm"} {
		content, err := files.ReadFile(dir + "/" + name)
		if err != nil || f.Type == "" {
			continue
		}
		sum := sha256.Sum256(content)
		f.Content, f.ETag = content, `"`+hex.EncodeToString(sum[:16])+`"`
		return f, true
	}
	return f, false
}

// ReadingOf is a row for a reading, whose value is given as text.
func ReadingOf(r *fsm.Reading, value string) Reading {
	if len(value) > maxValue {
		value = strings.ToValidUTF8(value[:maxValue], "") + "…"
	}
	return Reading{Device: r.Device, Resource: r.Resource, Value: value, Unit: r.Unit, Received: time.UnixMicro(r.Received)}
}
