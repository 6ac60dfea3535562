package api_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"skerry/internal/clustertest"
)

func TestManySeriesComeInColumns(t *testing.T) {
	d, _ := openNode(t, nil)
	d.stored("", `[{"bt":1700000000,"n":"a/b/e","u":"J","v":5},{"n":"a/b/e","t":1,"u":"J","v":7},{"n":"a/b/e","t":20,"u":"J","v":3},
{"n":"c/on","vb":true},{"n":"c/on","t":2,"vb":true},{"n":"c/on","t":2.5,"vb":false},{"n":"c/on","t":10,"vs":"lost"}]`)
	const e, on = `{"device":"a/b","resource":"e","unit":"J",`, `{"device":"c","resource":"on","unit":"",`
	for _, c := range []struct{ query, series, next string }{
		{"step=10&agg=max,avg,increase&limit=1", e + `"time":[1700000000,1700000020],"count":[2,1],"avg":[6,3],"max":[7,3],"increase":[2,3]}`, "a/b/e"},
		{"step=10&agg=max,count&cursor=a/b/e", on + `"time":[1700000000,1700000010],"max":[1,null],"count":[3,1]}`, ""},
		{"step=10&series=x/y&series=c/on&limit=1", `{"device":"x","resource":"y","unit":"","time":[],"count":[],"avg":[]}`, "1"},
		{"changes=true&series=x/y&series=c/on&cursor=1&from=1700000001", on + `"time":[1700000001,1700000002.5,1700000010],"values":[true,false,"lost"]}`, ""},
		{"changes=true&device=c&from=4000000000", on + `"time":[4000000000],"values":["lost"]}`, ""},
		{"step=10&resource=e&by=received&to=1700000100", e + `"time":[],"count":[],"avg":[]}`, ""},
	} {
		if got, want := string(d.get("/v1/windows?"+c.query).body), fmt.Sprintf("{\"series\":[%s],\"next\":%q}\n", c.series, c.next); got != want {
			t.Errorf("%s:\n got %swant %s", c.query, got, want)
		}
	}
	for query, advice := range map[string]string{
		"": "length of a window", "step=1&agg=avg,": "some of", "step=1&tz=Mars": "time zone", "step=1&changes=true": "leave step",
		"step=1&series=a": "DEVICE/RESOURCE", "step=1&series=a/b&device=a": "not both", "step=1" + strings.Repeat("&series=a/b", 201): "200 at most",
	} {
		d.get("/v1/windows?"+query).problem(t, http.StatusBadRequest, "parameter", advice)
	}
}

func TestAnAnswerHasABoundedNumberOfWindows(t *testing.T) {
	d, _ := openNode(t, nil)
	fill(d, 1000)
	for _, query := range []string{"step=1", "changes=true"} {
		path := "/v1/windows?" + query + strings.Repeat("&series=pump/t", 100)
		d.get(path).want(t, http.StatusOK, nil)
		d.get(path+"&series=pump/t").problem(t, http.StatusBadRequest, "too-much", "fewer series")
	}
}

func TestDaysBeginAtTheMidnightsOfAZone(t *testing.T) {
	d, node := openNode(t, nil)
	for _, c := range []struct{ zone, begin, hours string }{
		{"Europe/Oslo", "2024-03-30T00:00:00+01:00", "[24 23 3]"},
		{"Europe/Oslo", "2024-10-26T00:00:00+02:00", "[24 25 1]"},
		{"America/Santiago", "2024-09-07T00:00:00-04:00", "[24 23 3]"}, // a day without a midnight
		{"Asia/Amman", "2021-10-28T00:00:00+03:00", "[24 25 1]"},       // a day with two
		{"America/Havana", "2024-11-02T00:00:00-04:00", "[24 25 1]"},   // one with two
		{"Asia/Kathmandu", "2024-01-01T00:00:00+05:45", "[24 24 2]"},
	} {
		begin, _ := time.Parse(time.RFC3339, c.begin)
		for hour := range int64(50) {
			node.MustPropose(clustertest.Reading(t, c.begin[:10], "t", begin.UnixMicro()+hour*3600e6, 1))
		}
		var got struct {
			Series []struct{ Time, Count []int64 }
		}
		d.get("/v1/windows?step=24h&tz="+c.zone+"&device="+c.begin[:10]).want(t, http.StatusOK, &got)
		if s := got.Series[0]; s.Time[0] != begin.Unix() || fmt.Sprint(s.Count) != c.hours {
			t.Errorf("%s from %s: %v, want %s hours", c.zone, c.begin, s, c.hours)
		}
	}
}
