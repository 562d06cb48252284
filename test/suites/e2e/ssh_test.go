//go:build e2e

package e2e_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
	"chaosctl/test/support/sshhosts"
)

// processesWith returns the processes that have a text in a file of /proc, such as environ.
func processesWith(file, text string) (pids []int) {
	paths, _ := filepath.Glob("/proc/[0-9]*/" + file)
	for _, path := range paths {
		if data, _ := os.ReadFile(path); bytes.Contains(data, []byte(text)) {
			pid, _ := strconv.Atoi(filepath.Base(filepath.Dir(path)))
			pids = append(pids, pid)
		}
	}
	return pids
}

// TestConnectionLastsAsLongAsChaosctl uses a ProxyCommand that needs a variable of the user, and that would never end by itself.
func TestConnectionLastsAsLongAsChaosctl(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for name, test := range map[string]struct {
		path   string
		signal syscall.Signal
	}{
		"OpenSSH, SIGINT":   {os.Getenv("PATH"), syscall.SIGINT},
		"OpenSSH, SIGKILL":  {os.Getenv("PATH"), syscall.SIGKILL},
		"built in, SIGKILL": {"/nonexistent", syscall.SIGKILL},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := onHosts{Bed: sshhosts.New(t, 1), t: t}
			h.write("proxy", "#!/bin/sh\nPATH=/usr/bin:/bin; ssh -F \"${GATEWAY:?}\" -W \"$1\" a; sleep 600\n")
			h.write("proxied", fmt.Sprintf("HostName %s\nConnectTimeout 60\nIdentityFile none\nUserKnownHostsFile %s\nProxyCommand %s/proxy %%h:%%p\n",
				h.Hosts[0].Address, h.KnownHosts, h.Private))
			gateway := "GATEWAY=" + h.Config
			h.env = []string{gateway, "PATH=" + test.path, "CHAOSCTL_SSH_PASSWORD=" + sshhosts.Password}
			cmd, wait := h.start("run", "--fault", "pause(for=10m)", "--hosts", "asked@a,asked@a,asked@a", "--lease", "1m", "--ssh-config", h.Private+"/proxied")
			h.await("ps -eo stat= | grep -q ^T")
			for _, pid := range slices.Concat(processesWith("environ", sshhosts.Password), processesWith("cmdline", sshhosts.Password)) {
				if pid != cmd.Process.Pid && descendsFrom(pid, cmd.Process.Pid) {
					t.Errorf("process %d has the password", pid)
				}
			}
			targets := []int{cmd.Process.Pid}
			if test.signal == syscall.SIGINT { // as a service manager sends it, which reaches more than a terminal does
				targets = processesWith("environ", gateway)
			}
			for _, pid := range targets {
				_ = syscall.Kill(pid, test.signal)
			}
			if r := wait(); test.signal == syscall.SIGINT {
				if r.wantStatus(t, 130); h.Hosts[0].HasSession() || strings.Contains(r.stderr, "chaosctl heal") {
					t.Errorf("the connection ended before the host had healed: %s", r.stderr)
				}
			}
			await(t, "ssh and its proxy have ended", func() bool { return len(processesWith("environ", gateway)) == 0 })
			sshhosts.Await(t, time.Minute, h.checkClean)
		})
	}
}

func TestNohup(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	u := currentUser()
	w := newWorkspace(t, u)
	start := func(args ...string) *process {
		cmd := w.command(t, u, args...)
		cmd.Path, cmd.Args = exec.Command("nohup").Path, append([]string{"nohup"}, cmd.Args...)
		return w.startCommand(t, cmd)
	}
	e := w.startEngine(t, "plain", "")
	worker := start("worker", "--engine", e.url())
	r := start("run", "--engine", e.url(), "--fault", "pause(for=1s)", "--cycles", "2", "--writes", "30")
	worker.awaitPause(t)
	r.signal(t, syscall.SIGHUP)
	worker.signal(t, syscall.SIGHUP)
	if status := r.wait(t); status != 0 {
		t.Errorf("exit status %d, want 0\n%s", status, &r.stderr)
	}
	worker.end(t)
	e.end(t)
}

// BenchmarkKillCycleOverSSH alternates campaigns in the sandbox and on hosts, so that both meet the same load. It reports the medians
// of the time from the start of one cycle to that of the next, and their ratio.
func BenchmarkKillCycleOverSSH(b *testing.B) {
	bed := sshhosts.New(b, 3)
	var sandbox, hosts []time.Duration
	var inSandbox, onHosts time.Duration
	run := func(cycles *[]time.Duration, total *time.Duration, flags ...string) {
		args := []string{"run", "--fault", "kill", "--cycles", "20", "--parallel", "1", "--seed", "1", "--id", "x"}
		cmd := bed.Client.Command(program("chaosctl"), append(patient(args), flags...)...)
		cmd.Dir = b.TempDir()
		began := time.Now()
		if output, err := cmd.CombinedOutput(); err != nil {
			b.Fatalf("%v: %s", err, output)
		}
		*total += time.Since(began)
		*cycles = append(*cycles, cycleIntervals(b, filepath.Join(cmd.Dir, "runs/x/chaos-report.jsonl"))...)
	}
	for b.Loop() {
		run(&sandbox, &inSandbox)
		run(&hosts, &onHosts, "--hosts", bed.Names(), "--ssh-config", bed.Config)
	}
	median := func(times []time.Duration) float64 {
		return slices.Sorted(slices.Values(times))[len(times)/2].Seconds()
	}
	b.ReportMetric(median(sandbox), "s/sandbox-cycle")
	b.ReportMetric(median(hosts), "s/ssh-cycle")
	b.ReportMetric(median(hosts)/median(sandbox), "cycle-ratio")
	b.ReportMetric(onHosts.Seconds()/inSandbox.Seconds(), "campaign-ratio") // with logins and copies
}

func cycleIntervals(b *testing.B, report string) (intervals []time.Duration) {
	b.Helper()
	text, err := os.ReadFile(report)
	if err != nil {
		b.Fatal(err)
	}
	var previous time.Time
	for line := range bytes.Lines(text) {
		var r metrics.Record
		if err := json.Unmarshal(line, &r); err != nil {
			b.Fatal(err)
		}
		if !previous.IsZero() {
			intervals = append(intervals, r.StartedAt.Sub(previous))
		}
		previous = r.StartedAt
	}
	return intervals
}
