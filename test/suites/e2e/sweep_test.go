//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"chaosctl/runner/reproducer"
	"chaosctl/test/support/needs"
)

func TestSweepFindsANewKeyOnTheFirstCluster(t *testing.T) {
	t.Parallel()
	p := checkoutProject(t)
	s := p.ask(1, "run", "--system", "checkout.yaml", "--set", "mode=new-key", "--cycles", "2", "--fail-fast")
	file, err := reproducer.Read(s.Failures[0].Reproducer)
	if err != nil {
		t.Fatal(err)
	}
	if !strings.HasPrefix(file.Schedule, `on operation "order" `) || !strings.Contains(file.Schedule, `request="POST /charges/*"`) {
		t.Errorf("the reproducer has the schedule %s", file.Schedule)
	}
	if s.Search.Clusters != 1 || strings.Contains(file.Schedule, " then ") {
		t.Errorf("the search has needed %d clusters and the rounds %s", s.Search.Clusters, file.Schedule)
	}
}

func TestSearchThatEndsBeforeItsSweepSaysHowLongItNeeds(t *testing.T) {
	t.Parallel()
	s := checkoutProject(t).ask(3, "run", "--system", "checkout.yaml", "--for", "1s")
	if reasons := strings.Join(s.Reasons, "\n"); !strings.Contains(reasons, "the search needs --for") {
		t.Errorf("the reasons are %q", reasons)
	}
}

func TestUnknownOperationIsRefused(t *testing.T) {
	t.Parallel()
	r := checkoutProject(t).run(t, currentUser(), "run", "--system", "checkout.yaml", "--schedule", `on operation "pay" pause with(burst=1)`)
	r.wantStatus(t, 2)
	if !strings.Contains(r.stderr, "no such operation; choose one of order") {
		t.Errorf("the error is %s", r.stderr)
	}
}

func parcelsProject(t *testing.T) project {
	p := project{newWorkspace(t, currentUser()), t}
	for _, file := range []string{"parcels.py", "parcels.yaml"} {
		p.save(file, string(fileContent(t, "testdata/"+file)))
	}
	return p
}

func TestFaultThatBreaksOneOfTwoWorkersGetsTheBlame(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	schedule := `on operation "order" reset_connections(node=web,request="PUT /parcels/*",count=1) then at once ` +
		`on operation "order" drop_acks(node=web,request="PUT /shipments/*",count=1) with(burst=1,clients=1)`
	s := parcelsProject(t).ask(1, "run", "--system", "parcels.yaml", "--set", "bug=stale-worker", "--cycles", "1", "--schedule", schedule)
	if len(s.Failures) != 1 || s.Failures[0].Request != "web → depot: PUT /parcels/*" {
		t.Errorf("the failures are %+v", s.Failures)
	}
}

func TestStartMayFailFastButMustNotDropOpenWork(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	schedule := `reset_connections(node=web,direction=out,request="PUT /claims/*",count=1,wait=30s,for=30s) ` +
		`and after 150ms kill(node=web,down=20ms) with(burst=40)`
	run := []string{"run", "--system", "parcels.yaml", "--cycles", "1", "--fail-fast", "--schedule", schedule}
	p := parcelsProject(t)
	p.ask(0, run...)
	if s := p.ask(1, append(run, "--set", "bug=careless-start")...); s.Failures[0].Signature != "invariant: shipped" {
		t.Errorf("the failures are %+v", s.Failures)
	}
}
