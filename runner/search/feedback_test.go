package search_test

import (
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner/search"
)

func TestRepeatedFailuresAndSlowTargetsGetFewerTries(t *testing.T) {
	t.Parallel()
	usual := store().run(t, thorough(t, 7, 3, nil), 80)
	failing := store()
	failing.failsAt = "power_cut"
	slow := store()
	slow.slowAt = "function="
	for text, c := range map[string]*campaign{failing.failsAt: failing, slow.slowAt: slow} {
		if got := c.run(t, thorough(t, 7, 3, nil), 80).share(text); got == 0 || got > 0.4*usual.share(text) {
			t.Errorf("%s is in %.3f of the faults, and usually in %.3f", text, got, usual.share(text))
		}
	}
}

func TestFaultWithAnExcuseIsInNoChain(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		kind   string
		change func(*search.Config)
	}{
		{"power_cut", func(c *search.Config) { c.Guarantees.Unsynced = true }},
		{"power_cut", func(c *search.Config) { c.Known = []metrics.KnownFailure{{Faults: []string{"power_cut"}}} }},
		{"lose_disk", func(*search.Config) {}},
	} {
		config := thorough(t, 1, 3, nil)
		test.change(&config)
		c := store().run(t, config, 40)
		c.want(t, test.kind, `then at once kill`)
		for _, s := range c.schedules {
			if strings.Contains(s.Text, test.kind) && len(s.Rounds) > 1 {
				t.Errorf("%s may hide the loss of another round: %s", test.kind, s.Text)
			}
		}
	}
}

func TestKnownFailuresLeaveARestartAfterADiskError(t *testing.T) {
	for restart, known := range map[string][]string{"stop": {"power_cut", "kill"}, "kill": {"power_cut", "kill", "stop"}} {
		config := thorough(t, 1, 1, nil)
		config.Known = []metrics.KnownFailure{{Faults: known}}
		new(campaign).run(t, config, 15).want(t, `disk_full\S+ then at once after \S+ `+restart)
	}
}
