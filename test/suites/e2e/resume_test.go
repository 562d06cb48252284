//go:build e2e

package e2e_test

import (
	"bytes"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/test/support/needs"
)

// TestResumeAtAnyMoment ends campaigns at random moments and continues them. In the end there is exactly one
// complete record per cycle. CHAOSCTL_E2E_RESUMES is the number of campaigns.
func TestResumeAtAnyMoment(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	trials := countFromEnv(t, "CHAOSCTL_E2E_RESUMES", 3)
	const seed = 20261125
	random := rand.New(rand.NewPCG(seed, seed))
	signals := []syscall.Signal{syscall.SIGKILL, syscall.SIGINT, syscall.SIGTERM}
	want := []int{1, 2, 3, 4, 5, 6}
	for trial := range trials {
		w := newWorkspace(t, currentUser())
		signal := signals[trial%len(signals)]
		moment := time.Duration(random.Int64N(int64(1200 * time.Millisecond)))
		r := w.start(t, currentUser(), "run", "--fault", "kill_primary_mid_write", "--cycles", "6", "--parallel", "2", "--id", "x")
		r.awaitFile(t, "campaign.json")
		time.Sleep(moment)
		_ = r.cmd.Process.Signal(signal) // it may have ended already
		r.wait(t)
		dir := filepath.Join(w.dir, "runs", "x")
		resumed := w.run(t, currentUser(), "run", "--resume", dir)
		if resumed.status != 0 { // the summary comes last, because a CI log may keep only the end
			t.Fatalf("stderr:\n%s\ntrial %d, %v after %v: exit status %d, want 0\n%s", resumed.stderr, trial, signal, moment, resumed.status, resumed.stdout)
		}
		text, err := os.ReadFile(filepath.Join(dir, "chaos-report.jsonl"))
		if err != nil {
			t.Fatal(err)
		}
		if bytes.Count(text, []byte("\n")) != len(want) || !bytes.HasSuffix(text, []byte("\n")) {
			t.Errorf("trial %d, %v after %v: %d records", trial, signal, moment, bytes.Count(text, []byte("\n")))
		}
		var cycles []int
		for _, record := range w.records(t) {
			cycles = append(cycles, record.Cycle)
			if record.Interrupted {
				t.Errorf("trial %d: cycle %d is marked as interrupted", trial, record.Cycle)
			}
		}
		slices.Sort(cycles)
		if d := cmp.Diff(want, cycles); d != "" {
			t.Errorf("trial %d, %v after %v: cycles (-want +got):\n%s", trial, signal, moment, d)
		}
	}
}

// TestReplay runs one cycle of a campaign again and expects the same random choices.
func TestReplay(t *testing.T) {
	t.Parallel()
	w := newWorkspace(t, currentUser())
	w.run(t, currentUser(), "run", "--fault", "pause(for=50ms)", "--cycles", "3", "--id", "x").wantStatus(t, 0)
	want := w.records(t)[1].Decisions
	dir := filepath.Join(w.dir, "runs", "x")
	w.run(t, currentUser(), "replay", dir, "--cycle", "2", "--quiet").wantStatus(t, 0)
	w.campaign(t) // the replay is not beside it
	if err := os.Rename(filepath.Join(dir, "replays"), filepath.Join(dir, "runs")); err != nil {
		t.Fatal(err)
	}
	w.dir = dir
	again := w.records(t)
	if len(again) != 1 || again[0].Cycle != 2 {
		t.Fatalf("records: %+v", again)
	}
	if d := cmp.Diff(want, again[0].Decisions); d != "" || len(want) < 3 {
		t.Errorf("decisions (-want +got):\n%s", d)
	}
}

// TestSeededLoss seeds a loss that the checkers must report, and tries it with a server that does not support it.
func TestSeededLoss(t *testing.T) {
	t.Parallel()
	r := chaosctl(t, currentUser(), "run", "--fault", "pause(for=50ms)", "--cycles", "1", "--seed-loss")
	r.wantStatus(t, 0)
	if loss := r.summary(t).SeededLoss; loss == nil || !loss.Reported || !slices.Contains(loss.Checkers, "crash_durability") {
		t.Errorf("seeded loss: %+v", loss)
	}
	blind := newOrders(t, strings.Replace(ordersAsStore, "{{.Dir}}", "{{.Folder}}", 1))
	if loss := blind.ask(3, "run", "--system", "orders.yaml", "--fault", "none", "--cycles", "1", "--seed-loss").SeededLoss; loss == nil || loss.Reported {
		t.Errorf("seeded loss: %+v", loss)
	}
}
