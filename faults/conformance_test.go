package faults_test

import (
	"slices"
	"strings"
	"syscall"
	"testing"

	"chaosctl/faults/fault"
	"chaosctl/test/support/needs"
)

func TestConformanceInMemory(t *testing.T) {
	texts := append(slices.DeleteFunc(builtinNames(), func(name string) bool { return needsProcesses(name) || needsSandbox(name) }),
		"flapping(nodes=minority,interval=1ms)",
		"kill(node=1)",
		"delay_requests(node=any,direction=out)",
		"drop_acks(node=primary,direction=both)",
		"kill_primary_mid_write(exact=true)",
		"latency(nodes=all,peers=primary,delay=1s,jitter=500ms,for=1m0s)",
		"lose_nodes(count=1)",
		"one_way_partition(from=0+1,to=any)",
		"packet_loss(nodes=1,peers=0+2,percent=0.5)",
		"partition(nodes=0+2)",
		"partition(nodes=any)",
		"partition(nodes=minority)",
		"partition(nodes=1,direction=in,for=1ms)",
		"partition(nodes=2,direction=out)",
		"partition_bridge(bridge=primary)",
		"pause(node=primary,for=10m)",
		"pause(node=2)",
		"pause(node=any)",
	)
	for _, text := range texts {
		t.Run(text, func(t *testing.T) {
			checkConformance(t, text, func(tb testing.TB) (fault.Target, probeFunc) {
				c := newFakeCluster(3, 5)
				target := c.Target()
				target.Dirs = dataDirs(tb, 3)
				return target, c.Probe
			})
		})
	}
}

// needsProcesses reports whether a fault affects the memory, system calls or disks of nodes, so that only real processes can show
// its effect.
func needsProcesses(name string) bool {
	return strings.HasPrefix(name, "clock_skew") || strings.Contains(name, "disk_") || name == "slow_disk" || name == "power_cut" || name == "corrupt_file"
}

// needsSandbox reports whether a fault needs more of a lab than the fake has. Package conformance checks it.
func needsSandbox(name string) bool {
	return slices.Contains([]string{
		"bandwidth", "cpu_pressure", "crash_at", "crash_loop", "dns_error", "file_limit", "memory_limit", "rolling_restart", "stop", "upgrade",
		"server_error",
	}, name)
}

func TestConformanceOnProcesses(t *testing.T) {
	needs.Long(t)
	for _, text := range []string{
		"clock_skew",
		"clock_skew(node=1,offset=-1h,drift=100ms)",
		"corrupt_file",
		"disk_error",
		"disk_error(operation=write,node=1)",
		"disk_full",
		"kill",
		"kill_primary_mid_write",
		"kill_primary_mid_write(exact=true)",
		"lose_disk",
		"lose_nodes",
		"pause",
		"pause(node=primary)",
		"power_cut(node=all)",
		"revert_disk",
		"slow_disk(delay=1m)",
	} {
		t.Run(text, func(t *testing.T) {
			if strings.HasPrefix(text, "power_cut") {
				needs.Root(t)
			}
			checkConformance(t, text, startNodes)
		})
	}
}

func TestPauseStopsEveryThreadOfAProcess(t *testing.T) {
	target, _ := startNodes(t)
	injection := inject(t, "pause(node=1)", target)
	states, err := target.Nodes[1].ThreadStates()
	if err != nil {
		t.Fatal(err)
	}
	if len(states) < nodeThreads {
		t.Fatalf("the node has %d threads, want at least %d", len(states), nodeThreads)
	}
	for _, state := range states {
		if state != 'T' {
			t.Fatalf("thread states %q while the node is paused", states)
		}
	}
	heal(t, injection)
	facts := injection.Window().Facts
	want := map[string]int64{
		"pid":                     int64(target.Nodes[1].PID()),
		"signal":                  int64(syscall.SIGSTOP),
		"threads_stopped":         int64(len(states)),
		"threads_stopped_at_heal": int64(len(states)),
	}
	diff(t, want, facts)
}

func TestKillSendsSIGKILL(t *testing.T) {
	for _, text := range []string{"kill_primary_mid_write", "kill_primary_mid_write(exact=true)"} {
		target, _ := startNodes(t)
		inject(t, text, target)
		status := target.Nodes[0].(*node).cmd.ProcessState.Sys().(syscall.WaitStatus)
		if !status.Signaled() || status.Signal() != syscall.SIGKILL {
			t.Errorf("%s: the primary ended with %v", text, status)
		}
	}
}
