package mychaos_test

import (
	"os"
	"testing"
	"time"

	"chaosctl"
	"chaosctl/chaostest"
	"chaosctl/cluster/sandbox"

	"example.com/mychaos"
)

func TestMain(m *testing.M) { os.Exit(chaostest.Main(m, mychaos.Registry())) }

func TestFaultsConform(t *testing.T) {
	chaostest.CheckFaults(t, chaos.Campaign{Faults: []string{"fd_limit", "freeze"}})
}

func TestCounterConforms(t *testing.T) {
	chaostest.CheckSystem(t, chaos.Campaign{System: "counter"})
}

func TestCounter(t *testing.T) {
	if err := sandbox.Available(t.Context()); err != nil {
		t.Skip(err)
	}
	chaostest.Run(t, chaos.Campaign{System: "counter", Faults: []string{"fd_limit then kill", "partition"}, Cycles: 2, MaxRecovery: time.Minute})
}

func TestWriteBehindLosesIncrements(t *testing.T) {
	c := chaos.Campaign{System: "counter-write-behind", Faults: []string{"kill"}, Cycles: 20, FailFast: true}
	chaostest.MustFail(t, c, "counter_bounds")
}

func TestMemoryServer(t *testing.T) {
	c := chaos.Campaign{Program: chaostest.Build(t, "chaosctl/cmd/ai-memory"), Faults: []string{"freeze"}, Cycles: 2, MaxRecovery: time.Minute}
	chaostest.CheckSystem(t, c)
	chaostest.CheckFaults(t, c)
	chaostest.Run(t, c)
}
