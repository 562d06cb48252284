//go:build e2e

package e2e_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/test/support/needs"
)

func invoicesProject(t *testing.T) project {
	p := project{newWorkspace(t, currentUser()), t}
	for _, file := range []string{"invoices.py", "invoices.yaml"} {
		p.save(file, string(fileContent(t, "testdata/"+file)))
	}
	return p
}

// race runs one cycle in which pay meets some second steps.
func (p project) race(status int, guard string, params []string, flags ...string) metrics.Summary {
	var rounds []string
	for _, one := range params {
		rounds = append(rounds, fmt.Sprintf(`on operation "pay" race(%s)`, one))
	}
	schedule := strings.Join(rounds, " then at once ") + " with(burst=1,clients=1)"
	run := []string{"run", "--system", "invoices.yaml", "--set", "guard=" + guard, "--cycles", "1", "--schedule", schedule}
	return p.ask(status, append(run, flags...)...)
}

func TestGuardedStepsPassTheirRaces(t *testing.T) {
	t.Parallel()
	for _, guard := range []string{"for_update", "unique_index", "serializable", "version", "redis_lock"} {
		t.Run(guard, func(t *testing.T) {
			if guard != "for_update" {
				needs.Long(t)
			}
			t.Parallel()
			s := invoicesProject(t).race(0, guard, []string{"step=2", "step=2,second=cancel", "step=2,client=other,holds=first"})
			if s.Database.Compared < 6 || len(s.Database.Differences) > 0 || s.Races != nil {
				t.Errorf("the comparison is %+v, and the races are %+v", s.Database, s.Races)
			}
		})
	}
}

func TestRaceIsReplayedUntilItIsFixed(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := invoicesProject(t)
	s := p.race(1, "none", []string{"step=2,second=cancel,holds=first"})
	f := s.Failures[0]
	if f.Title != "pay is acknowledged despite a conflict if cancel runs before web → db: INSERT INTO closings" || f.Request != "race: step 2 with step 2 of cancel" {
		t.Fatalf("the failure is %+v", f)
	}
	if !slices.ContainsFunc(f.Interruption.Steps, func(s metrics.TraceStep) bool { return s.IsSecond && s.Request == "web → db: UPDATE invoices" }) {
		t.Errorf("the story is %+v", f.Interruption.Steps)
	}
	p.wantReplay(1, metrics.SameFailure, f.Reproducer, "--set", "guard=late_lock")
	if fixed := p.wantReplay(0, metrics.Fixed, f.Reproducer, "--set", "guard=for_update"); fixed.Replay.Varied != 1 {
		t.Errorf("the replay has not tried the other holds: %+v", fixed.Replay)
	}
}

func TestRaceOfASlowStepOutlastsTheTimeoutOfItsClient(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	if s := invoicesProject(t).race(1, "slow", []string{"step=2,holds=first"}); s.Failures[0].Signature != "done twice: pay" {
		t.Errorf("the failures are %+v", s.Failures)
	}
}

func TestServerErrorOfARaceIsOnlyListed(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	s := invoicesProject(t).race(0, "no_handler", []string{"step=2,holds=first"})
	want := []metrics.RaceError{{Operation: "pay", Second: "a second pay", Request: "web → db: INSERT INTO closings", Status: 500}}
	if s.Races == nil || !slices.Equal(s.Races.Errors, want) {
		t.Errorf("the races are %+v", s.Races)
	}
}

func TestInvariantThatASerialOrderBreaksJudgesNoRace(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := invoicesProject(t)
	p.edit("invoices.yaml", "operations:", `all_or_nothing: false
invariants:
  closed_once: {request: GET /closed-twice, result: ". == []"}
  notes_differ:
    at: db
    command: psql -XAt -h {{.Host}} -U postgres -c "SELECT count(*) - count(DISTINCT note) FROM invoices"
    result: . == 0
operations:`)
	s := p.race(1, "none", []string{"step=1", "step=2"})
	if len(s.Failures) != 1 || s.Failures[0].Signature != "invariant: closed_once" || s.Failures[0].Request != "race: step 2 with step 2 of pay" {
		t.Errorf("the failures are %+v", s.Failures)
	}
	if waived := s.Races.DescribeWaived(); len(waived) != 1 || !strings.HasPrefix(waived[0], "the invariant notes_differ ") {
		t.Errorf("the waived invariants are %q", waived)
	}
}
