//go:build e2e

package e2e_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/problem"
	"chaosctl/runner/reproducer"
	"chaosctl/test/support/needs"
)

func bankProject(t *testing.T) project {
	p := project{newWorkspace(t, currentUser()), t}
	for _, file := range []string{"bank.py", "bank.yaml"} {
		p.save(file, string(fileContent(t, "testdata/"+file)))
	}
	return p
}

func (p project) runBank(status int, bugs string, flags ...string) metrics.Summary {
	p.t.Helper()
	return p.ask(status, append([]string{"run", "--system", "bank.yaml", "--set", "bugs=" + bugs}, flags...)...)
}

func (p project) saveKnown(entries []metrics.KnownFailure) {
	text, _ := json.Marshal(entries)
	p.save("known.yaml", string(text))
}

const lostCredit = `on operation "credit" drop_acks(request="POST /credit/*",count=1,for=4s) with(burst=1)`

func TestTrialNarrowsAFaultOnLinksToItsRequest(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := bankProject(t)
	coarse := []string{"--cycles", "1", "--schedule", "after 100ms drop_acks(node=ledger,direction=in,for=1s) with(burst=40,clients=16)"}
	s := p.runBank(1, "credit", coarse...)
	f := s.Failures[0]
	if want := "credit breaks booked_once if the response to api → ledger: POST /credit/* is lost"; len(s.Failures) != 1 || f.Title != want {
		t.Fatalf("the failures are %+v", s.Failures)
	}
	file, err := reproducer.Read(f.Reproducer)
	if err != nil || !strings.Contains(file.Schedule, `request="POST /credit/*"`) || file.Request != f.Request {
		t.Errorf("got the reproducer %+v, %v", file, err)
	}
	p.saveKnown(f.Entries)
	coarse = append(coarse, "--known", "known.yaml", "--schedule", "pause(node=api,for=50ms)")
	p.runBank(0, "credit", coarse...)
	if s := p.runBank(1, "credit+debit", coarse...); s.Failures[0].Request != "api → ledger: POST /debit/*" {
		t.Errorf("the new failure is %+v", s.Failures[0])
	}
}

func TestStoryHasTheRequestsOfTheMissingOperation(t *testing.T) {
	t.Parallel()
	p := bankProject(t)
	s := p.runBank(1, "note", "--id", "lost", "--cycles", "1", "--schedule", `reset_connections(request="POST /note/*",count=1,for=4s) with(burst=8)`)
	f := s.Failures[0]
	if len(f.Keys) != 1 || !strings.HasPrefix(f.Reason, "missing or wrong: "+f.Keys[0]+";") {
		t.Fatalf("the failure names %q: %s", f.Keys, f.Reason)
	}
	shown := p.run(t, currentUser(), "show", "runs/lost").stdout
	for _, want := range []string{"POST /note/*  (hit: request lost)", "all_are_booked is broken by " + f.Keys[0], "PUT /note/" + f.Keys[0]} {
		if !strings.Contains(shown, want) {
			t.Errorf("the story lacks %q:\n%s", want, shown)
		}
	}
	if strings.Count(shown, `"request":"PUT `) != 1 {
		t.Errorf("the story has other operations:\n%s", shown)
	}
}

func TestChainGoesOnWithAnotherUserAfterALockout(t *testing.T) {
	t.Parallel()
	round := `on operation "credit" reset_connections(request="POST /credit/*",count=2,for=4s)`
	chain := round + " then at once " + round + ` then at once on operation "note" reset_connections(request="POST /note/*",count=1,for=4s)`
	s := bankProject(t).runBank(1, "lockout+note", "--cycles", "1", "--schedule", chain+" with(burst=1,clients=1)")
	if got := s.Failures[0].Request; got != "api → ledger: POST /note/*" {
		t.Errorf("the failure is at %q", got)
	}
}

// reliableReproducer saves that of a double credit as if minimize had measured it.
func (p project) reliableReproducer(name string) {
	file, err := reproducer.Read(p.runBank(1, "credit", "--cycles", "1", "--schedule", lostCredit).Failures[0].Reproducer)
	if err != nil {
		p.t.Fatal(err)
	}
	file.Cycles = 10
	file.Failed = 10
	file.System.Description.Path = "bank.yaml"
	text, _ := file.Text()
	p.save(name, text)
}

func TestReplayRejectsAFixThatOnlyLooksFirst(t *testing.T) {
	t.Parallel()
	p := bankProject(t)
	p.reliableReproducer("bug.yaml")
	if s := p.ask(1, "replay", "bug.yaml", "--set", "bugs=credit+looks"); !strings.Contains(s.Replay.Reason, "if the request arrives late") {
		t.Errorf("the replay says %+v", s.Replay)
	}
}

func TestRegressionTestFollowsARenamedRequest(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := bankProject(t)
	p.reliableReproducer("old/bug.yaml")
	p.edit("bank.yaml", "name: bank\n", "name: bank\nregressions: old\ndefaults: {faults: [\"pause(node=api,for=50ms)\"]}\n")
	if s := p.runBank(1, "credit+renamed", "--cycles", "1"); s.Regressions[0].Outcome != metrics.SameFailure {
		t.Errorf("the regression test says %+v", s.Regressions[0])
	}
}

func TestRegressionTestsShareAClusterAndNameTheBugThatIsBack(t *testing.T) {
	t.Parallel()
	p := bankProject(t)
	p.reliableReproducer("old/credit.yaml")
	credit := string(fileContent(t, filepath.Join(p.dir, "old/credit.yaml")))
	p.save("old/debit.yaml", strings.ReplaceAll(credit, "credit", "debit"))
	if s := p.ask(0, "replay", "old", "--set", "bugs=none"); len(s.Regressions) != 2 || s.Regressions[1].Outcome != metrics.Fixed {
		t.Errorf("the fixed tests say %+v", s.Regressions)
	}
	s := p.ask(1, "replay", "old", "--set", "bugs=debit")
	if s.Regressions[0].Outcome != metrics.Fixed || s.Regressions[1].Outcome != metrics.SameFailure {
		t.Errorf("the tests say %+v", s.Regressions)
	}
	if f := s.Failures; len(f) != 1 || filepath.Base(f[0].Reproducer) != "debit.yaml" {
		t.Errorf("the failures are %+v", f)
	}
}

func TestThreeBugsAreAcceptedOneByOne(t *testing.T) {
	needs.Long(t)
	p := bankProject(t)
	search := func(status, seed int, flags ...string) metrics.Summary {
		return p.runBank(status, "credit+debit+note", append(flags, "--for", "1m", "--seed", fmt.Sprint(seed))...)
	}
	var entries []metrics.KnownFailure
	problems := problem.List(search(1, 1))
	for _, one := range problems {
		entries = append(entries, one.Entries...)
	}
	if len(problems) != 3 || len(entries) != 3 {
		t.Fatalf("the problems are %v, with the entries %+v", problems, entries)
	}
	p.saveKnown(entries)
	for seed := 2; seed <= 4; seed++ {
		search(0, seed, "--known", "known.yaml")
	}
	for i, removed := range entries {
		p.saveKnown(slices.Delete(slices.Clone(entries), i, i+1))
		if s := search(1, 5, "--known", "known.yaml", "--fail-fast"); s.Failures[0].Request != removed.Request {
			t.Errorf("without %+v, the failure is %+v", removed, s.Failures[0])
		}
	}
}
