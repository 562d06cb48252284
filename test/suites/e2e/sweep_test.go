//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"chaosctl/runner/reproducer"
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
	s := checkoutProject(t).ask(3, "run", "--system", "checkout.yaml", "--cycles", "1")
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
