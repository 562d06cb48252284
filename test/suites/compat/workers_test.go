//go:build e2e

package compat_test

import (
	"fmt"
	"path/filepath"
	"syscall"
	"testing"

	"chaosctl/test/support/freeport"
)

// enginePassword is in the environment of all programs.
const enginePassword = "only-for-this-test"

// checkWorkers gives each version's campaign to a worker of the other one, through the engine of the release.
func checkWorkers(t *testing.T, old, current programs) {
	home, address := t.TempDir(), fmt.Sprint("127.0.0.1:", freeport.New(t))
	writeFile(t, filepath.Join(home, "engine.conf"),
		fmt.Sprintf("listen: %s\njetstream {store_dir: %q}\nauthorization {user: ci, password: %q}\n", address, home, enginePassword))
	old.start(t, home, "chaosctl", "engine", "engine.conf")
	engine := "--engine=nats://ci@" + address
	waitFor(t, "the engine", func() bool { return old.run(t, home, "chaosctl", "status", engine).status == 0 })
	for name, pair := range map[string]struct{ coordinator, worker programs }{"released": {current, old}, "current": {old, current}} {
		dir := t.TempDir()
		worker := pair.worker.start(t, home, "chaosctl", "worker", engine, "--name", name, "--dir", t.TempDir())
		pair.coordinator.record(t, dir, passed, "run", engine, "--fault", pausePeer)
		if host := at(decode(t, readFile(t, filepath.Join(dir, folder, recordsFile))), "host"); host != name {
			t.Errorf("the cycle ran on %v, want the %s worker", host, name)
		}
		pair.coordinator.output(t, dir, passed, "chaosctl", "verify", folder)
		worker.stop(t, syscall.SIGTERM)
	}
}
