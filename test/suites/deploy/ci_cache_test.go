//go:build e2e

package deploy_test

import (
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

// The source is a stand-in whose program prints its version and fails, as in a job that finds a bug. The test is not parallel, because
// the child of another test could inherit a program that is open for writing, which then cannot start.
func TestActionBuildsEachCommitOnce(t *testing.T) {
	cache := t.TempDir()
	for i, job := range []struct {
		version string
		builds  bool
	}{{"first", true}, {"first", false}, {"second", true}, {"first", false}} {
		r := newRunner(t)
		source := fstest.MapFS{
			"action.yml":    {Data: []byte(readFile(t, r.repository, "action.yml"))},
			"Makefile":      {Data: []byte("install:\n\techo compiling\n\tinstall -D program $(PREFIX)/bin/chaosctl\n")},
			"program":       {Data: []byte("#!/bin/sh\necho version " + job.version + "\nexit 1\n")},
			"deploy/ci/job": {Data: []byte("#!/bin/sh\nexec chaosctl\n"), Mode: 0o755},
		}
		r.repository = t.TempDir()
		r.cache = cache
		if err := os.CopyFS(r.repository, source); err != nil {
			t.Fatal(err)
		}
		r.action(t, map[string]string{"sudo": "false"})
		r.want(t, 1, "version "+job.version)
		if builds := strings.Contains(r.log, "compiling"); builds != job.builds {
			t.Errorf("job %d builds: %v, want %v", i, builds, job.builds)
		}
	}
}
