package api_test

import (
	"fmt"
	"net/http"
	"testing"
)

func TestDevicesAreFoundAndPaged(t *testing.T) {
	d, _ := openNode(t, nil)
	d.stored("", `[{"n":"Pump-1/t","v":1},{"n":"pump-3/t","v":1},{"n":"pump-3/u","v":1},{"n":"valve/t","v":1}]`)
	d.do("PUT", "/v1/devices/pump-2", "", "{}").want(t, http.StatusCreated, nil)
	for query, want := range map[string]string{
		"":                                "{[{Pump-1} {pump-2} {pump-3} {valve}] }",
		"find=PUMP&limit=2":               "{[{Pump-1} {pump-2}] pump-2}",
		"find=PUMP&limit=1&cursor=pump-2": "{[{pump-3}] }",
		"find=pump+9":                     "{[] }",
	} {
		var got struct {
			Devices []struct{ Device string }
			Next    string
		}
		if d.get("/v1/devices?"+query).want(t, http.StatusOK, &got); fmt.Sprint(got) != want {
			t.Errorf("%s: %v, want %s", query, got, want)
		}
	}
}

func TestDevicesWithAWrongClockNeedALook(t *testing.T) {
	d, _ := openNode(t, nil)
	d.stored("", `[{"n":"right/t","v":1},{"n":"ahead/t","t":3600,"v":1},{"n":"behind/t","t":1000000000,"v":1}]`)
	for query, want := range map[string]string{"": "{3 2 [{behind clock-behind} {ahead clock-ahead}]}", "limit=1": "{3 2 [{behind clock-behind}]}"} {
		var got struct {
			Devices, Count int
			Attention      []struct{ Device, Code string }
		}
		if d.get("/v1/attention?"+query).want(t, http.StatusOK, &got); fmt.Sprint(got) != want {
			t.Errorf("%s: %v, want %s", query, got, want)
		}
	}
}
