package language_test

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"skerry/cluster/health/language"
)

func TestTheLanguageIsTheOneThatIsLikedMost(t *testing.T) {
	for accepted, want := range map[string]string{
		"": "en", "*": "en", "xx": "en", "zh": "zh", "ZH-Hans-CN": "zh", "en-GB,zh": "en",
		"xx, zh;q=0.8, en;q=0.7": "zh", "en; q=0.5, zh": "zh", "zh;q=0": "en", "zh;q=x": "en",
	} {
		if got := language.Best(accepted).Tag; got != want {
			t.Errorf("%q: got %s, want %s", accepted, got, want)
		}
	}
}

func TestPhrasesAreTranslatedAndNamesAreNot(t *testing.T) {
	l := language.Language{Texts: map[string]string{"{0}, but {1}": "{1}, doch {0}", "{0} leads": "{0} führt", "leads": "führt"}}
	p := language.Say("{0}, but {1}", "leads", language.Say("{0} leads", "{0}"))
	if got, want := p.In(l).String()+" | "+p.String(), "{0} führt, doch leads | leads, but {0} leads"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// For a new language, begin with a file that holds {}: this test prints the lines that it lacks.
func TestEachLanguageHasJustTheTextsThatAreSaid(t *testing.T) {
	said := map[string]bool{"English": true}
	call := regexp.MustCompile(`\b[sS]ay[( ](?:"([^"]+)"|'([^']+)')`)
	for _, pattern := range []string{"cluster/health/*.go", "cmd/skerry/events.go", "api/console/*.html", "api/console/web/*.js"} {
		files, _ := filepath.Glob("../../../" + pattern)
		for _, file := range files {
			source, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range call.FindAllStringSubmatch(string(source), -1) {
				said[m[1]+m[2]] = true
			}
		}
	}
	place := regexp.MustCompile(`\{\d?\}?`)
	places := func(text string) []string { return slices.Sorted(slices.Values(place.FindAllString(text, -1))) }
	for _, l := range language.All()[1:] {
		for _, text := range slices.Sorted(maps.Keys(said)) {
			if l.Texts[text] == "" {
				t.Errorf(`%s.json lacks %q: "",`, l.Tag, text)
			}
		}
		for text, own := range l.Texts {
			if !said[text] {
				t.Errorf("%s.json has %q, which is said nowhere", l.Tag, text)
			}
			if !slices.Equal(places(own), places(text)) {
				t.Errorf("%s.json: %q does not fill in what %q does", l.Tag, own, text)
			}
		}
	}
}
