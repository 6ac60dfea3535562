package api

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// RoutesWithoutRight are the routes for which it is not said who may ask.
func RoutesWithoutRight() (list []string) {
	d := &door{Config: Config{Registry: prometheus.NewRegistry()}}
	for route, m := range d.routes() {
		for method := range m {
			if _, ok := rights[method+" "+route]; !ok {
				list = append(list, method+" "+route)
			}
		}
	}
	return list
}

// Roles has the role of each route, as "viewer" for "GET /v1/status", and "" where it is open.
func Roles() map[string]string {
	roles := map[string]string{}
	d := &door{Config: Config{Registry: prometheus.NewRegistry()}}
	for route, m := range d.routes() {
		if route == "/" { // all that has no route
			continue
		}
		for method := range m {
			role := ""
			if need := rights[method+" "+route]; need.role != 0 {
				role = need.role.String()
			}
			roles[method+" "+strings.TrimSuffix(route, "{$}")] = role
		}
	}
	return roles
}
