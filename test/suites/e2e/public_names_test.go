//go:build e2e

package e2e_test

import (
	"strings"
	"testing"
)

// The tests with real SDKs and databases are in test/suites/realclients.
func TestFaultHitsARouteOfAPublicName(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	w.writeText(t, "mock.yaml", `roles:
  mock: {command: python3 -m http.server 8080, public_names: ["*.example.com"]}`)
	w.writeText(t, "check.py", `
from urllib.request import HTTPError, urlopen
from chaosctl_up import Chaos

def status(url):
    try:
        return urlopen(url).status
    except HTTPError as error:
        return error.code

with Chaos().fault('http_error(request="GET /refunds", status=503, count=1, wait=1m)'):
    print(status("https://api.example.com/"), status("https://api.example.com/refunds"), status("http://files.example.com/refunds"))
`)
	r := w.run(t, currentUser(), "up", "--lab", "sandbox", "--system", "mock.yaml", "--", "python3", "check.py")
	if want := "200 503 404"; strings.TrimSpace(r.stdout) != want {
		t.Errorf("got %q, want %q\n%s", r.stdout, want, r.stderr)
	}
}
