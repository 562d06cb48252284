//go:build integration

package conformance

import (
	"errors"
	"os"
	"testing"

	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/system"
	"chaosctl/faults"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/load"
)

func TestFaultIsCheckedWithRolesPortsAndSettings(t *testing.T) {
	t.Parallel()
	var mode string
	r := runner.Registry{Faults: faults.Builtin(), Workloads: []load.Kind{{}}, Labs: []lab.Kind{{Attached: 3}}, Systems: []system.Kind{{
		Name: "app", Roles: history.Roles{{Name: "web", Count: 2}, {Name: "db", Count: 1}}, NamedPorts: map[string][]int{"peer": {7000}},
		Settings: []system.Setting{{Name: "mode", Default: "safe"}},
		Open:     func(o system.Options) cluster.Server { mode = o.Settings["mode"]; return nil },
	}}}
	c := runner.Campaign{Selection: runner.Selection{System: "app"}, Binary: os.Args[0], Set: map[string]string{"mode": "fast"}}
	var failed error
	// The attached lab ends the checks before a node starts.
	end := checkFault(t.Context(), r, task{"partition(nodes=db,port=peer)", c}, func(_ string, err error) { failed = errors.Join(failed, err) })
	if failed != nil || mode != "fast" {
		t.Errorf("mode %q, want fast; failed checks: %v; end: %v", mode, failed, end)
	}
}
