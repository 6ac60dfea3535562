// Package language translates what people read of a site: the verdict, the events and the page.
//
// Texts are written in English where they are used. Each other language is one file in this
// folder, named by its tag (RFC 5646) in lower case: a JSON object from English texts to its own.
// {0} to {9} stand for what is filled in, and the text for "English" is the language's own name.
// A text that the file lacks stays English.
package language

import (
	"embed"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
)

// Language is one that texts can be given in. Its texts are shared, and not to be changed.
type Language struct {
	Tag   string
	Texts map[string]string // by the English text; nil for English
}

//go:embed *.json
var files embed.FS

// All are the languages, English first.
var All = sync.OnceValue(func() []Language {
	all := []Language{{Tag: "en"}}
	entries, _ := files.ReadDir(".") // embedded files can always be read
	for _, e := range entries {
		l := Language{Tag: strings.TrimSuffix(e.Name(), ".json")}
		content, _ := files.ReadFile(e.Name())
		if err := json.Unmarshal(content, &l.Texts); err != nil {
			panic(fmt.Errorf("the embedded %s: %w", e.Name(), err))
		}
		all = append(all, l)
	}
	return all
})

// Best is the language that an Accept-Language header (RFC 9110 section 12.5.4) likes most, and
// English where it names none that there is.
func Best(accepted string) Language {
	best, most := All()[0], 0.0
	for wish := range strings.SplitSeq(strings.ToLower(accepted), ",") {
		tag, q, weighted := strings.Cut(strings.ReplaceAll(wish, " ", ""), ";q=")
		weight := 1.0
		if weighted {
			weight, _ = strconv.ParseFloat(q, 64) // 0 for what is no number
		}
		primary, _, _ := strings.Cut(tag, "-")
		for _, tag := range []string{tag, primary} {
			if i := slices.IndexFunc(All(), func(l Language) bool { return l.Tag == tag }); i >= 0 && weight > most {
				best, most = All()[i], weight
			}
		}
	}
	return best
}

// Name is what the language calls itself.
func (l Language) Name() string { return l.Say("English") }

// Say translates an English text and fills it in. Arguments that are phrases are translated too.
func (l Language) Say(text string, args ...any) string {
	if own, ok := l.Texts[text]; ok {
		text = own
	}
	var out strings.Builder
	for {
		before, after, _ := strings.Cut(text, "{")
		if len(after) < 2 || after[1] != '}' || int(after[0]-'0') >= len(args) {
			return out.String() + text
		}
		arg := args[after[0]-'0']
		if p, ok := arg.(Phrase); ok {
			arg = l.Say(p.text, p.args...)
		}
		fmt.Fprint(&out, before, arg)
		text = after[2:]
	}
}

// Phrase is a text whose language is not chosen yet. Printed, and in JSON, it is English. The
// zero Phrase is "".
type Phrase struct {
	text string
	args []any
}

// Say is the phrase of an English text; see Language.Say.
func Say(text string, args ...any) Phrase { return Phrase{text, args} }

// Verbatim is a phrase that is the same in all languages.
func Verbatim(text string) Phrase { return Phrase{"{0}", []any{text}} }

// In is the phrase translated.
func (p Phrase) In(l Language) Phrase { return Verbatim(l.Say(p.text, p.args...)) }

func (p Phrase) String() string { return Language{}.Say(p.text, p.args...) }

// MarshalText is encoding.TextMarshaler's.
func (p Phrase) MarshalText() ([]byte, error) { return []byte(p.String()), nil }

// UnmarshalText is encoding.TextUnmarshaler's.
func (p *Phrase) UnmarshalText(text []byte) error {
	*p = Verbatim(string(text))
	return nil
}
