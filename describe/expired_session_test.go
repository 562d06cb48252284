package describe_test

import (
	"net/http"
	"testing"
)

func TestInvariantLogsInAgainAfterItsSessionHasExpired(t *testing.T) {
	t.Parallel()
	for _, refusal := range []int{http.StatusForbidden, http.StatusSeeOther} {
		isLoggedIn := false
		app := openApp(t, `
login: POST /login
operations: {order: "PUT /{{.Key}}"}
invariants: {kept: {each: order, request: "GET /{{.Key}}"}}`, func(w http.ResponseWriter, r *http.Request) {
			if !isLoggedIn && r.URL.Path != "/login" {
				w.Header().Set("Location", "/login/?next=a")
				w.WriteHeader(refusal)
			}
			isLoggedIn = r.URL.Path == "/login" // for one request
		})
		app.perform(0, "order", "a")
		if e := app.evaluate("kept"); !e.Holds {
			t.Errorf("status %d: got %+v", refusal, e)
		}
		app.wantRequests("/login", "/a", "/a", "/login", "/a")
	}
}
