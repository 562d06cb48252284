package usage

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"chaosctl/metrics/history"
)

const ms = time.Millisecond

func TestForkedWorkers(t *testing.T) {
	t.Parallel()
	cmd := exec.CommandContext(t.Context(), "python3", "-c", `import os
cache = b"x" * (32 << 20)
os.fork(); os.fork()
os.write(1, b"%d\n" % os.getpid()); os.read(0, 1)`)
	stdin, _ := cmd.StdinPipe()
	stdout, _ := cmd.StdoutPipe()
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	defer func() { _, _ = stdin.Close(), cmd.Wait() }()
	pids := make([]int, 4)
	if _, err := fmt.Fscan(stdout, &pids[0], &pids[1], &pids[2], &pids[3]); err != nil {
		t.Fatal(err)
	}
	if got := Memory(pids) >> 20; got < 32 || got >= 64 {
		t.Errorf("four processes that share 32 MiB have %d MiB", got)
	}
	s := takeSnapshot(0, takeSnapshot(0, snapshot{}))
	if !s.foreign[os.Getppid()] || s.processes[cmd.Process.Pid].cpu <= 0 || slices.ContainsFunc(pids, func(pid int) bool { return s.foreign[pid] }) {
		t.Errorf("the snapshot has %+v, want this process and %v", s.processes, pids)
	}
}

func TestQueueDelay(t *testing.T) {
	t.Parallel()
	one := func(ran, waited time.Duration, slices int64) map[int]thread {
		return map[int]thread{1: {ran, waited, slices}}
	}
	for name, test := range map[string]struct {
		process
		isStarved bool
	}{
		"asleep":                  {process{threads: one(0, 0, 0)}, false},
		"refusing on a busy host": {process{cpu: 4 * ms, threads: one(4*ms, 90*ms, 20)}, false},
		"spinning":                {process{cpu: 490 * ms, threads: one(12*ms, 238*ms, 3)}, false},
		"under cpu_pressure":      {process{cpu: 12 * ms, threads: one(12*ms, 238*ms, 3), isLimited: true}, false},
		"starved":                 {process{cpu: 12 * ms, threads: one(12*ms, 238*ms, 3)}, true},
		"threads that have ended": {process{cpu: 12 * ms, threads: one(ms, 40*ms, 2)}, true},
		"no schedstat":            {process{cpu: 12 * ms}, true},
		"no schedstat, asleep":    {process{}, false},
		"waiting for the kernel":  {process{isBlocked: true}, true},
	} {
		after := snapshot{at: 250 * ms, cpus: 2, runnable: 40, processes: map[int]process{1: test.process}}
		got := queueDelay(snapshot{processes: map[int]process{}}, after)
		if test.isStarved && (got < 200*ms || got > 250*ms) || !test.isStarved && got > 25*ms {
			t.Errorf("%s: got %v", name, got)
		}
	}
}

func TestLongWaitReachesBack(t *testing.T) {
	t.Parallel()
	var got []history.Stall
	for i, delay := range []time.Duration{5, 80, 20, 250} {
		got = addStall(got, time.Duration(i)*100, time.Duration(i+1)*100, delay)
	}
	if want := []history.Stall{{From: 100, Until: 150, Delay: 50}, {From: 150, Until: 400, Delay: 250}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestFrozenHost(t *testing.T) {
	t.Parallel()
	var next time.Duration
	stop := WatchStalls(func() (now time.Duration) {
		now, next = next, time.Minute
		return now
	})
	if got, want := stop(), []history.Stall{{Until: time.Minute, Delay: time.Minute - sampleInterval}}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
