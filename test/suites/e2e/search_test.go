//go:build e2e

package e2e_test

import (
	"slices"
	"strings"
	"testing"

	"chaosctl/faults"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/reproducer"
	"chaosctl/test/support/needs"
)

// searchWithOnly returns the arguments of a search that ends at its first new failure, or after some cycles.
func searchWithOnly(cycles string, kinds ...string) []string {
	args := []string{"run", "--system", "store.yaml", "--cycles", cycles, "--parallel", "1", "--seed", "1", "--fail-fast"}
	for _, k := range faults.Builtin() {
		if !slices.Contains(kinds, k.Spec.Name) {
			args = append(args, "--without", k.Spec.Name)
		}
	}
	return args
}

// The bug needs a crash between two calls on files. Other faults, which come first, could hit that moment by chance.
func TestSearchCrashesAtTheStepsThatItHasSeen(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := newProject(t, "backs_up")
	s := p.ask(1, searchWithOnly("40", "crash_at")...)
	records := p.records(t)
	failed := records[len(records)-1]
	hitsRename := slices.ContainsFunc(failed.FaultWindows, func(w history.FaultWindow) bool { return strings.Contains(w.Point, "rename of") })
	if !hitsRename || s.Search.Targets.Seen < 8 || s.Failures[0].Reproducer == "" { // a kill before and after each of four steps
		t.Errorf("%s failed, with %+v", failed.FaultSpec, s.Search.Targets)
	}
}

// The store loses its newest writes in a power cut, and all of them from its third start on.
func TestLossAtAPowerCutHidesNoLossAtAKill(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	for name, description := range map[string]string{
		"permitted": snapshotsDescription,
		"known": strings.Replace(snapshotsDescription, "synced: false", "synced: true", 1) +
			"known: [{signature: data loss, faults: [power_cut]}]\n",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newProject(t, "wears_out")
			p.save("store.yaml", description)
			found := p.ask(1, searchWithOnly("100", "kill", "power_cut")...).Failures[0]
			// The crash points of a power cut include kills, so the schedule does not tell.
			isOfKillAlone := !strings.Contains(found.Schedule, "power_cut") || len(found.Points) > 0 && slices.Equal(found.Cause.Faults, []string{"kill"})
			if found.Known || found.Signature != "data loss" || !isOfKillAlone {
				t.Errorf("got %+v", found)
			}
			if !slices.ContainsFunc(p.records(t), func(r metrics.Record) bool { return strings.Contains(r.FaultSpec, "power_cut") }) {
				t.Error("no cycle had a power cut")
			}
		})
	}
}

// A repeat without tracing would pass, and hide the outage.
func TestOutageThatOutlastsTheTracingFails(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := newProject(t, "fails_once")
	s := p.ask(1, "run", "--system", "store.yaml", "--cycles", "1", "--max-recovery", "4s")
	if got := string(s.Failures[0].Signature); !strings.HasPrefix(got, "outage") {
		t.Errorf("got the signature %q", got)
	}
}

func TestFailedCrashPointHasAReproducer(t *testing.T) {
	t.Parallel()
	needRoot(t)
	p := newProject(t, "none")
	p.save("store.yaml", strings.Replace(snapshotsDescription, "synced: false", "synced: true", 1))
	s := p.ask(1, "run", "--system", "store.yaml", "--fault", "power_cut with(crash_points=1s)", "--cycles", "1")
	file, err := reproducer.Read(s.Failures[0].Reproducer)
	if err != nil || !strings.Contains(file.Schedule, "crash_points=1s") || s.Failures[0].Signature != "data loss" {
		t.Fatalf("got %+v, %v", file, err)
	}
	p.ask(1, "replay", file.Path)
}

func TestUnreadableCrashPointIsAnOutage(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	needRoot(t)
	p := newProject(t, "unreadable")
	p.save("store.yaml", strings.Replace(snapshotsDescription, "ready_timeout: 60s", "ready_timeout: 8s, setup: PUT /installed", 1))
	s := p.ask(1, "run", "--system", "store.yaml", "--fault", "power_cut with(crash_points=1s)", "--cycles", "1", "--max-recovery", "2s")
	if got := string(s.Failures[0].Signature); !strings.HasPrefix(got, "outage") {
		t.Errorf("got the signature %q", got)
	}
	p.run(t, currentUser(), "check", p.campaign(t)).wantStatus(t, 1)
}

func TestPassedCrashPointsCanBeVerified(t *testing.T) {
	t.Parallel()
	needRoot(t)
	r := chaosctl(t, currentUser(), "run", "--fault", "power_cut(torn=appends) with(nodes=1,crash_points=1s)", "--cycles", "1")
	r.wantStatus(t, 0)
	r.run(t, currentUser(), "verify", r.campaign(t)).wantStatus(t, 0)
}

// The wrapper traces its command, as strace does.
func TestSearchHasTheProfileOfATracedNode(t *testing.T) {
	t.Parallel()
	p := newProject(t, "none")
	p.save("trace.py", `import ctypes, os, sys
TRACEME, CONT = 0, 7
ptrace = ctypes.CDLL(None).ptrace
child = os.fork()
if child == 0:
    assert ptrace(TRACEME, 0, None, None) == 0
    os.execv(sys.executable, [sys.executable, "-S"] + sys.argv[1:])
while os.WIFSTOPPED(os.waitpid(child, 0)[1]):
    ptrace(CONT, child, None, None)
`)
	p.save("store.yaml", strings.Replace(snapshotsDescription, "store.py", "trace.py store.py", 1))
	s := p.ask(0, "run", "--system", "store.yaml", "--cycles", "1")
	if targets := s.Search.Targets; len(targets.Gaps) > 0 || len(p.records(t)[0].Profile.Steps) == 0 {
		t.Errorf("got no steps, or gaps: %+v", targets)
	}
}
