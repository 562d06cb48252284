package describe_test

import (
	"fmt"
	"net/http"
	"testing"

	"chaosctl/runner/cycle"
)

func TestCookiesAreLeftOutWhereTheServiceObjects(t *testing.T) {
	t.Parallel()
	const withToken = `[{request: POST /enter, save: {t: .}}, {request: PUT /o, headers: {Authorization: "{{.Values.t}}"}}]`
	for name, test := range map[string]struct {
		key, steps string
		path       string // that responds to a cookie with the status and the body
		status     int
		body       string
		want       []string
	}{
		"known client":    {"", withToken, "/enter", 302, "", []string{"/enter", "/o s=1", "/enter s=1", "/enter", "/o s=2"}},
		"form":            {"", "[POST /login, PUT /o]", "/login", 409, "", []string{"/login", "/o s=1", "/login s=1", "/login", "/o s=2"}},
		"token":           {"", withToken, "/o", 403, "", []string{"/enter", "/o s=1", "/o", "/enter s=1", "/o s=2", "/o"}},
		"CSRF":            {"", "POST /o", "/o", 400, "CSRF failed", []string{"/o", "/o s=1", "/o"}},
		"unknown outcome": {"", withToken, "/o", 302, "csrf", []string{"/enter", "/o s=1", "/enter s=1", "/o s=2"}},
		"one vote each":   {"", "[POST /vote, GET /o]", "/vote", 403, "", []string{"/vote", "/o s=1", "/vote s=1"}},
		"always":          {"cookies: true", withToken, "/enter", 302, "", []string{"/enter", "/o s=1", "/enter s=1"}},
		"never":           {"cookies: false", withToken, "", 0, "", []string{"/enter", "/o", "/enter", "/o"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sessions := 0
			app := openApp(t, test.key+"\noperations:\n  o: "+test.steps, func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Path == test.path && r.Header.Get("Cookie") != "" {
					http.Error(w, test.body, test.status)
				} else if r.Method == http.MethodPost {
					sessions++
					w.Header().Set("Set-Cookie", fmt.Sprint("s=", sessions))
				}
			})
			app.perform(0, "o", "a")
			app.perform(0, "o", "b")
			app.wantRequests(test.want...)
			if advice := cycle.AdviceOf(app.system); (advice != "") != (test.key == "") {
				t.Errorf("advice %q", advice)
			}
		})
	}
}
