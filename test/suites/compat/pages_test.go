//go:build e2e

package compat_test

import (
	"strconv"
	"syscall"
	"testing"

	"chaosctl/test/support/freeport"
)

// checkPages lets "chaosctl serve" show a campaign of the release.
func checkPages(t *testing.T, old, current programs) {
	dir := t.TempDir()
	old.record(t, dir, passed, "run", "--fault", "pause", "--cycles", "1")
	port := freeport.New(t)
	s := server{current.start(t, dir, "chaosctl", "serve", "--listen", "127.0.0.1:"+strconv.Itoa(port), "runs"), loopbackURL(port)}
	s.waitUntilReady(t, "/healthz")
	for _, path := range []string{"/", "/live.js", "/events", "/metrics", "/past/index.html", "/past/runs/old/index.html"} {
		s.text(t, "GET", path, "")
	}
	s.stop(t, syscall.SIGTERM) // the SIGKILL at the end of the test would leave its pages in /tmp
}
