//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"chaosctl/runner/reproducer"
)

// A subscriber that reads without a timeout recovers from a FIN or a reset, but waits for ever after silence.
func TestSilentFaultsFailAServiceWithoutTimeouts(t *testing.T) {
	t.Parallel()
	for name, faults := range map[string]string{
		"power_cut":         "after 300ms power_cut(node=feed,down=500ms,silent=true)",
		"reset_connections": "after 300ms reset_connections(node=feed,silent=true)",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if name == "power_cut" {
				needRoot(t)
			}
			run := func(status int, mode, allowance string) []string {
				p := project{newWorkspace(t, currentUser()), t}
				for _, file := range []string{"subscriber.py", "subscriber.yaml"} {
					p.save(file, string(fileContent(t, "testdata/"+file)))
				}
				s := p.ask(status, "run", "--system", "subscriber.yaml", "--set", "mode="+mode, "--cycles", "1",
					"--schedule", faults+" with(allowance="+allowance+")", "--max-recovery", "100ms", "--settle-timeout", "100ms")
				var reproducers []string
				for _, failure := range s.Failures {
					reproducers = append(reproducers, failure.Reproducer)
				}
				return reproducers
			}
			run(0, "correct", "1m")
			file, err := reproducer.Read(run(1, "no-timeout", "2s")[0])
			if err != nil || !strings.Contains(file.Schedule, "allowance=2s") || !strings.Contains(string(file.Signature), "tick_is_fresh") {
				t.Errorf("got the reproducer %+v, %v", file, err)
			}
		})
	}
}
