//go:build e2e

package e2e_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

// shards returns the processes of the command that run cycles.
func (r *process) shards() []int {
	return slices.DeleteFunc(r.descendants(), func(pid int) bool { return !strings.HasSuffix(strings.TrimSpace(cmdline(pid)), " shard") })
}

func signalAll(t *testing.T, pids []int, s syscall.Signal) {
	t.Helper()
	for _, pid := range pids {
		if err := syscall.Kill(pid, s); err != nil {
			t.Fatal(err)
		}
	}
}

func TestAStoppedShardIsKilled(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		flags        []string
		isTerminated bool
		isLong       bool
	}{
		"in a sandbox":     {},
		"after SIGTERM":    {isTerminated: true, isLong: true},
		"in the plain lab": {flags: []string{"--lab", "plain"}, isLong: true},
		"on a worker":      {flags: []string{"--workers", "1"}, isLong: true},
	} {
		t.Run(name, func(t *testing.T) {
			if test.isLong {
				needs.Long(t)
			}
			t.Parallel()
			w := newWorkspace(t, currentUser())
			r := w.start(t, currentUser(), append([]string{"run", "--fault", "pause(for=10m)", "--cycles", "1"}, test.flags...)...)
			r.awaitPause(t)
			signalAll(t, r.shards(), syscall.SIGSTOP)
			stopped, want := time.Now(), 3
			if test.isTerminated {
				r.signal(t, syscall.SIGTERM)
				want = 143
			}
			if got := r.wait(t); got != want || test.isTerminated && time.Since(stopped) > 30*time.Second {
				t.Errorf("exit status %d after %v, want %d\n%s", got, time.Since(stopped), want, r.stderr.String())
			}
			wantNoResidue(t, w)
			if got := w.summary(t).Verdict; got != metrics.Error || !strings.Contains(r.stderr.String(), "a signal has stopped it") {
				t.Errorf("verdict %v, want an error that names the cause\n%s", got, r.stderr.String())
			}
			files, _ := filepath.Glob(filepath.Join(w.campaign(t), "logs", "shard-*.log"))
			if len(files) != 1 {
				t.Fatalf("the dumps are %q, want one", files)
			}
			dump, err := os.ReadFile(files[0])
			for _, function := range []string{"cycle.(*Runner).Run", "child.(*Parent).StartHeartbeat"} {
				if !strings.Contains(string(dump), function) {
					t.Errorf("the dump lacks the goroutine with %s: %v\n%s", function, err, dump)
				}
			}
		})
	}
}

func TestASuspendedCampaignGoesOn(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	w := newWorkspace(t, currentUser())
	r := w.start(t, currentUser(), "run", "--fault", "pause(for=10m)", "--cycles", "1")
	r.awaitPause(t)
	all := append([]int{r.cmd.Process.Pid}, r.shards()...)
	signalAll(t, all, syscall.SIGSTOP)
	time.Sleep(25 * time.Second) // longer than a shard may be silent
	signalAll(t, all[:1], syscall.SIGCONT)
	time.Sleep(3 * time.Second) // the parent may wake up first
	signalAll(t, all[1:], syscall.SIGCONT)
	r.signal(t, syscall.SIGTERM)
	if got := r.wait(t); got != 143 || strings.Contains(r.stderr.String(), "shard_died") {
		t.Errorf("exit status %d\n%s", got, r.stderr.String())
	}
}
