package runner_test

import (
	"cmp"
	"testing"

	"chaosctl/cluster/systems"
	"chaosctl/runner"
)

func TestMixIsValidForEachSystem(t *testing.T) {
	for _, s := range systems.Builtin() {
		err := campaign(t, func(c *runner.Campaign) {
			c.System, c.Quorum = s.Name, cmp.Or(s.Defaults.Copies, runner.DefaultQuorum)
			c.Faults, _ = runner.Mix(t.Context(), s)
		}).Validate()
		if err != nil {
			t.Errorf("%s: %v", s.Name, err)
		}
	}
}
