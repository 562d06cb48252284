package chaostest

import (
	"cmp"
	"context"
	"errors"
	"io"
	"os"
	"testing"
	"time"

	chaos "chaosctl"
	"chaosctl/cluster"
	"chaosctl/cluster/lab"
	"chaosctl/cluster/lab/feature"
	"chaosctl/cluster/sandbox"
	"chaosctl/cluster/system"
	"chaosctl/internal/cli/termtext"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/catalog"
	"chaosctl/runner/tools/checksystem"
	"chaosctl/runner/tools/conformance"
)

// CheckFaults runs the conformance suite for each of the campaign's faults, which must be no schedules. A fault must prove its
// effect, heal from every state, take its random choices from the seed, and leave nothing behind. The nodes are idle processes,
// unless the campaign names a system.
func CheckFaults(t *testing.T, c chaos.Campaign) {
	t.Helper()
	base := runner.Registry(mustHaveMain(t).registry)
	if len(c.Faults) == 0 {
		t.Fatal("chaostest: CheckFaults needs Campaign.Faults")
	}
	settings, r, err := campaign.Request(c).Resolve(base)
	must(t, err)
	if chooseLab(t, r, &settings).SharesHost {
		base.Labs = r.Labs
	}
	must(t, settings.FetchImages(t.Context(), r.Systems[0], io.Discard)) // a described system is the only one
	if settings.System = ""; c.System != "" || c.Program != "" {
		settings.System = c.System
		if settings.Definition != "" || c.System == "" {
			settings.System = r.Systems[0].Name
		}
	}
	executable, err := os.Executable()
	must(t, err)
	for _, text := range c.Faults {
		t.Run(text, func(t *testing.T) {
			t.Helper()
			_, ctx := limit(t)
			for _, result := range conformance.Fault(ctx, executable, base, settings, text) {
				if result.Err != nil {
					t.Errorf("%s: %s", result.Name, termtext.EscapeCI(result.Err.Error()))
				}
			}
		})
	}
}

// CheckLab runs the conformance suite for the campaign's lab, with the nodes of its system. The lab must start, pause, kill and restart
// nodes, run commands and cut links, as far as it claims to. Close must end the nodes, or leave them all running if they are attached.
// An attached lab needs Campaign.Confirmed, because a node is killed. A lab that builds on the sandbox is skipped where the host
// forbids one.
func CheckLab(tb testing.TB, c chaos.Campaign) {
	tb.Helper()
	settings, r, err := campaign.Request(c).Resolve(runner.Registry(mustHaveMain(tb).registry))
	must(tb, err)
	if place := chooseLab(tb, r, &settings); !place.IsDisposable() && !c.Confirmed {
		tb.Fatal("chaostest: CheckLab kills a node of an existing service: set Campaign.Confirmed")
	}
	executable, err := os.Executable()
	must(tb, err)
	_, ctx := limit(tb)
	settings.System = cmp.Or(settings.System, r.Systems[0].Name)
	for _, result := range conformance.Lab(ctx, executable, r, settings) {
		if _, isForbidden := errors.AsType[*sandbox.UnavailableError](result.Err); isForbidden {
			tb.Skip(result.Err)
		}
		if result.Err != nil {
			tb.Errorf("%s: %v", result.Name, result.Err)
		}
	}
}

// quorumTimeout is long enough for a loaded machine, since no fault makes writes wait.
const quorumTimeout = 5 * time.Second

// CheckSystem runs the conformance suite for the campaign's system. An adapter for rows must pass the steps of chaosctl
// check-system. Every system must pass a cycle of its workload without a fault, and one in which a node is killed and restarted.
func CheckSystem(t *testing.T, c chaos.Campaign) {
	t.Helper()
	q := campaign.Request(c)
	q.QuorumTimeout = cmp.Or(q.QuorumTimeout, quorumTimeout)
	settings, r, err := q.Resolve(runner.Registry(mustHaveMain(t).registry))
	must(t, err)
	place := chooseLab(t, r, &settings)
	service, err := r.System(settings.System)
	must(t, err)
	must(t, runner.CheckProgram(service, settings.Binary))
	must(t, settings.FetchImages(t.Context(), service, io.Discard))
	if _, hasRows := service.Open(system.Options{Program: settings.Binary}).(cluster.System); hasRows {
		if !t.Run("rows", func(t *testing.T) { checkRows(t, settings, place) }) {
			return
		}
	}
	for _, text := range []string{"none", "kill"} {
		c.Faults, c.Cycles, c.For = []string{text}, 1, 0
		if !t.Run(text, func(t *testing.T) { Run(t, c) }) {
			return
		}
	}
}

func checkRows(t *testing.T, c runner.Campaign, place lab.Kind) {
	t.Helper()
	executable, err := os.Executable()
	must(t, err)
	stop, kill := limit(t)
	task := checksystem.Task{Selection: c.Selection, Settings: c.Settings, Binary: c.Binary, Set: c.Set, FaultFiles: c.FaultFiles, Secrets: c.Secrets, Images: c.Images}
	if place.SharesHost {
		task.Lab = c.Lab
		task.SharesHost = true
	}
	err = checksystem.Run(kill, executable, task, stop.Done(), func(s checksystem.Step) {
		if !s.OK {
			t.Errorf("%s: %s", s.Name, s.Details)
		}
	})
	must(t, cmp.Or(context.Cause(stop), err))
}

// chooseLab gives the settings the lab that a campaign would have.
func chooseLab(tb testing.TB, r runner.Registry, settings *runner.Campaign) lab.Kind {
	tb.Helper()
	for _, warning := range catalog.ChooseLab(feature.AllowProbes(tb.Context()), r, settings) {
		tb.Logf("warning: %v", warning)
	}
	place, err := r.Lab(settings.Lab)
	must(tb, err)
	return place
}
