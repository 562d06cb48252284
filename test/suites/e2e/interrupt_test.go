//go:build e2e

package e2e_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

// TestKillAtAnyMoment kills chaosctl with SIGKILL at random moments. Within two seconds nothing may be left, and
// the next campaign must run. CHAOSCTL_E2E_KILLS is the number of kills per user, at least one per fault. Beyond those, the kills
// come during disk faults under load.
func TestKillAtAnyMoment(t *testing.T) {
	needs.Long(t)
	kills := countFromEnv(t, "CHAOSCTL_E2E_KILLS", 0)
	const seed = 20261123
	moments := rand.New(rand.NewPCG(seed, seed))
	for _, u := range users() {
		t.Run(u.String(), func(t *testing.T) {
			rules, faults := hostRules(t), append(faultNames(t, u), "upgrade")
			if u == currentUser() { // who can read the description
				faults = append(faults, "dns_error")
			} else if kills == 0 { // one fault of each mechanism
				faults = []string{"kill", "pause", "partition", "latency", "drop_acks", "clock_skew", "disk_error", "slow_disk", "file_limit", "upgrade"}
			}
			for trial := range max(kills, len(faults)) {
				w := newWorkspace(t, u)
				fault := faults[trial%len(faults)]
				if trial >= max(len(faults), kills/2) {
					fault = busyDiskFault(u, trial)
				}
				needs := map[string][]string{
					"upgrade": {"--bin-next", program("ai-memory")}, "dns_error": {"--system", absolute(t, "testdata/named_peers.yaml"), "--set", "program=" + program("tinyserver")},
				}[fault]
				r := w.start(t, u, append([]string{"run", "--schedule", fault, "--cycles", "1000", "--parallel", "2"}, needs...)...)
				moment := time.Duration(moments.Int64N(int64(1500 * time.Millisecond)))
				time.Sleep(moment)
				inside, disks, groups := namespaces(ownProcesses()), disksInUse(ownProcesses()), cgroupsOfNodes(w.dir)
				r.signal(t, syscall.SIGKILL)
				r.wait(t)
				killed := time.Now()
				left := awaitNoResidue(func() []string {
					return slices.Concat(residue(t, w.dir), entries(t, w.tmp), namespacesInUse(inside), disks.left(), findCgroups(groups))
				})
				if wantPrompt(t, "the end of "+fault, killed); len(left) > 0 {
					t.Errorf("trial %d, %s, killed after %v: left %q", trial, fault, moment, left)
				}
				if got := hostRules(t); got != rules {
					t.Errorf("trial %d, killed after %v: the host's rules were\n%s\nand are\n%s", trial, moment, rules, got)
				}
			}
			w := newWorkspace(t, u)
			w.run(t, u, "run", "--fault", "partition", "--cycles", "1").wantStatus(t, 0)
		})
	}
}

func busyDiskFault(u user, trial int) string {
	faults := []string{"disk_error(node=all,for=5s)", "slow_disk(node=all,delay=1m,for=5s)", "disk_full(node=all,for=5s)"}
	if u == 0 {
		faults = append(faults, "power_cut(node=all,torn=true)", "slow_disk(node=all,delay=1ms,for=5s) and power_cut")
	}
	return faults[trial%len(faults)] + " with(writes=400,clients=32)"
}

// hostRules returns the host's packet filter rules and network interfaces. It returns nothing for an ordinary
// user, who can neither see nor change them.
func hostRules(t *testing.T) string {
	t.Helper()
	if os.Getuid() != 0 {
		return ""
	}
	interfaces, err := net.Interfaces()
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("%s%+v", mustOutput(t, "iptables", "-S"), interfaces)
}

// TestInterruptSmoke sends the signals of Ctrl-C and of a service manager. chaosctl heals the fault, stores the record
// of the interrupted cycle and the summary, and suggests how to continue.
func TestInterruptSmoke(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		signal syscall.Signal
		status int
	}{
		"SIGINT":  {syscall.SIGINT, 130},
		"SIGTERM": {syscall.SIGTERM, 143},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorkspace(t, currentUser())
			r := w.start(t, currentUser(), "run", "--fault", "partition(for=10m) and pause(for=10m)", "--cycles", "100", "--id", "x")
			r.awaitPause(t)
			r.signal(t, test.signal)
			began := time.Now()
			if got := r.wait(t); got != test.status {
				t.Errorf("exit status %d, want %d\n%s", got, test.status, r.stderr.String())
			}
			wantPrompt(t, "stopping", began)
			wantNoResidue(t, w)
			records := w.records(t)
			if len(records) == 0 || !records[len(records)-1].Interrupted {
				t.Errorf("%d records, want the last one to be of the interrupted cycle", len(records))
			}
			if got := w.summary(t).Verdict; got != metrics.Inconclusive {
				t.Errorf("verdict %v, want inconclusive", got)
			}
			if !strings.Contains(r.stderr.String(), "Stopping: healing") {
				t.Errorf("stderr does not say that it stops:\n%s", r.stderr.String())
			}
			r.wantResumeHint(t)
		})
	}
}

// wantResumeHint checks that the summary suggests to continue, and does not blame nodes for reads that the
// signal prevented.
func (r *process) wantResumeHint(t *testing.T) {
	t.Helper()
	text := r.stdout.String()
	if want := "chaosctl run --resume " + filepath.Join(r.dir, "runs", "x"); !strings.Contains(text, want) {
		t.Errorf("%q is not in\n%s", want, text)
	}
	for _, unwanted := range []string{"chaosctl replay", "could not be read", "was not read", "not read in full"} {
		if strings.Contains(text, unwanted) {
			t.Errorf("%q is in\n%s", unwanted, text)
		}
	}
}

// TestSecondInterrupt stops a campaign at once. It must leave nothing behind, and the campaign must be able to
// continue and pass.
func TestSecondInterrupt(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	started := time.Now()
	r := w.start(t, currentUser(), "run", "--fault", "pause(for=3s)", "--cycles", "2", "--id", "x")
	r.awaitPause(t)
	r.signalShard(t, syscall.SIGSTOP) // so that it cannot end in good order
	r.signal(t, syscall.SIGINT)
	began := time.Now()
	r.signalUntilEnd(t, syscall.SIGINT)
	if got := r.wait(t); got != 130 {
		t.Errorf("exit status %d, want 130\n%s", got, r.stderr.String())
	}
	wantNoResidue(t, w)
	dir := filepath.Join(w.dir, "runs", "x")
	if want := "chaosctl run --resume " + dir; !strings.Contains(r.stderr.String(), want) {
		t.Errorf("%q is not in\n%s", want, r.stderr.String())
	}
	if records := w.records(t); len(records) != 1 || !records[0].Interrupted {
		t.Errorf("got %+v, want one record of an interrupted cycle", records)
	}
	w.run(t, currentUser(), "run", "--resume", dir).wantStatus(t, 0)
	if records := w.records(t); len(records) != 2 || records[0].Interrupted || records[1].Interrupted {
		t.Errorf("got %+v, want two records of complete cycles", records)
	}
	if logs, _ := filepath.Glob(filepath.Join(dir, "logs", "*")); len(logs) > 0 {
		t.Errorf("passing cycles left the logs %q of their interrupted attempts", logs)
	}
	s := w.summary(t)
	if s.StartedAt.Before(started) || s.StartedAt.After(began) || s.DurationS < s.CompletedAt.Sub(began).Seconds() {
		t.Errorf("started at %v, took %v s; want the start of the first part and the time of all parts", s.StartedAt, s.DurationS)
	}
}

// signalUntilEnd repeats a signal as an impatient user does. Signals right after the first one do not count.
func (r *process) signalUntilEnd(t *testing.T, signal syscall.Signal) {
	t.Helper()
	for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if err := r.cmd.Process.Signal(signal); errors.Is(err, os.ErrProcessDone) {
			return
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

// TestTimeout stops a campaign with GNU timeout, which signals chaosctl and then its process group. Each campaign must end in good order.
func TestTimeout(t *testing.T) {
	t.Parallel()
	for _, command := range []string{"run", "campaign"} {
		t.Run(command, func(t *testing.T) {
			w := newWorkspace(t, currentUser())
			cmd := w.command(t, currentUser(), command, "--fault", "pause", "--cycles", "1000", "--writes", "20", "--id", "x")
			timeout, err := exec.LookPath("timeout")
			if err != nil {
				t.Fatal(err)
			}
			cmd.Path, cmd.Args = timeout, slices.Concat([]string{"timeout", "1h"}, cmd.Args)
			r := w.startCommand(t, cmd)
			r.awaitFile(t, "campaign.json")
			r.signal(t, syscall.SIGALRM) // as if its time were over
			const timedOut = 124
			if got := r.wait(t); got != timedOut {
				t.Errorf("exit status %d, want %d\n%s", got, timedOut, &r.stderr)
			}
			wantNoResidue(t, w)
			if got := w.summary(t).Verdict; got != metrics.Inconclusive {
				t.Errorf("verdict %v, want inconclusive\n%s", got, &r.stdout)
			}
		})
	}
}

// TestInterruptReading interrupts commands while they read a run. The run is a pipe that never has data.
func TestInterruptReading(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"check"}, {"compare"}, {"plan", "--like"}} {
		t.Run(args[0], func(t *testing.T) {
			w := newWorkspace(t, currentUser())
			pipe := filepath.Join(w.dir, "run.jsonl")
			if err := syscall.Mkfifo(pipe, 0o600); err != nil {
				t.Fatal(err)
			}
			if args[0] == "compare" {
				args = []string{"compare", pipe}
			}
			r := w.start(t, currentUser(), append(args, pipe)...)
			writer, err := os.OpenFile(pipe, os.O_WRONLY, 0) // returns when chaosctl opens the pipe
			if err != nil {
				t.Fatal(err)
			}
			defer writer.Close()
			r.wantPromptEnd(t, syscall.SIGINT, 130)
			if text := r.stdout.String(); text != "" {
				t.Errorf("it printed %q", text)
			}
		})
	}
}

// TestInterruptDoctor interrupts doctor while it injects a fault.
func TestInterruptDoctor(t *testing.T) {
	before, _ := filepath.Glob("/tmp/chaosctl-*")
	w := newWorkspace(t, currentUser())
	r := w.start(t, currentUser(), "doctor")
	for deadline := time.Now().Add(waitTimeout); len(ownProcesses()) < 4 && time.Now().Before(deadline); {
		time.Sleep(time.Millisecond) // until the idle nodes run
	}
	r.wantPromptEnd(t, syscall.SIGTERM, 143)
	wantNoResidue(t, w)
	if after, _ := filepath.Glob("/tmp/chaosctl-*"); len(after) > len(before) {
		t.Errorf("temporary folders before: %q, after: %q", before, after)
	}
}

func (r *process) wantPromptEnd(t *testing.T, signal syscall.Signal, status int) {
	t.Helper()
	r.signal(t, signal)
	began := time.Now()
	if got := r.wait(t); got != status {
		t.Errorf("exit status %d, want %d\n%s", got, status, r.stderr.String())
	}
	wantPrompt(t, "stopping", began)
}
