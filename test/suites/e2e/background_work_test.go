//go:build e2e

package e2e_test

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/reports"
	"chaosctl/test/support/needs"
)

func mailerProject(t *testing.T) project {
	p := project{newWorkspace(t, currentUser()), t}
	for _, file := range []string{"mailer.py", "mailer.yaml"} {
		p.save(file, string(fileContent(t, "testdata/"+file)))
	}
	return p
}

func TestHangIsNamedByTheRequestWithoutATimeout(t *testing.T) {
	t.Parallel()
	const silence = `drop_acks(request="GET /waiting",count=1,response=never,for=2s) and ` +
		`after 0s drop_acks(request="POST /mails/*",count=1,response=never,for=2s) with(burst=8)`
	run := []string{"run", "--system", "mailer.yaml", "--schedule", silence, "--cycles", "1", "--fail-fast", "--id", "hang"}
	p := mailerProject(t)
	p.ask(1, append(run, "--set", "bug=provider", "--max-recovery", "5s")...)
	var requests []string
	for r, err := range reports.Records(filepath.Join(p.dir, "runs/hang")) {
		if err != nil {
			t.Fatal(err)
		}
		for _, s := range r.Symptoms { // no trial has had a part in these
			requests = append(requests, string(s.Request))
		}
	}
	if len(requests) != 1 || requests[0] != "worker → provider: POST /mails/*" {
		t.Errorf("the cycle blames %q", requests)
	}
}

func TestSlowWorkerGetsTheMeasuredTimeForItsBacklog(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const perMail = 50 * time.Millisecond
	run := []string{"run", "--system", "mailer.yaml", "--set", "seconds=0.05"}
	p := mailerProject(t)
	search := p.command(t, currentUser(), "version")
	search.Args = slices.Concat(search.Args[:1], run, []string{"--cycles", "3", "--seed", "1", "--id", "search"}) // with the default limits
	p.runCommand(t, search)
	var work time.Duration
	for r, err := range reports.Records(filepath.Join(p.dir, "runs/search")) {
		if err != nil || len(r.Symptoms) > 0 {
			t.Fatalf("the search has failed: %+v, %v", r.Symptoms, err)
		}
		given, _ := time.ParseDuration(faultexpr.Split(r.FaultSpec).Settings().Param("work"))
		work = max(work, given) // The sweep and the survey have none.
	}
	if work < perMail {
		t.Fatalf("the search gives each mail %v", work)
	}
	run = append(run, "--cycles", "1", "--max-recovery", "3s", "--fail-fast", "--schedule")
	p.ask(0, append(run, "none with(writes=150,work="+work.String()+")")...)
	p.ask(1, append(run, "none with(writes=150)")...)
}
