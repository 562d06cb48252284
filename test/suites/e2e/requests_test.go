//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"chaosctl/runner/reproducer"
)

func checkoutProject(t *testing.T) project {
	p := project{newWorkspace(t, currentUser()), t}
	for _, file := range []string{"checkout.py", "checkout.yaml"} {
		p.save(file, string(fileContent(t, "testdata/"+file)))
	}
	return p
}

func TestCorrectShopPassesEachOutcomeOfARequest(t *testing.T) {
	t.Parallel()
	schedule := strings.Join([]string{
		"reset_connections(ONCE)", "delay_requests(ONCE)", "http_error(ONCE)", "http_error(ONCE,delivered=true)",
		"drop_acks(ONCE)", "drop_acks(ONCE,response=half)", "drop_acks(ONCE,response=late)", "drop_acks(ONCE,response=never)",
		`pause(request="POST *",for=100ms)`, `stop(request="POST *",peers=provider,down=20ms)`, `kill(request="POST *",down=20ms)`,
	}, " then at once ")
	schedule = strings.ReplaceAll(schedule, "ONCE", `request="POST /charges/*",count=1,for=10s`)
	checkoutProject(t).ask(0, "run", "--system", "checkout.yaml", "--cycles", "1", "--schedule", schedule+" with(burst=4)")
}

func TestLostResponseShowsANewKey(t *testing.T) {
	t.Parallel()
	s := checkoutProject(t).ask(1, "run", "--system", "checkout.yaml", "--set", "mode=new-key", "--cycles", "1",
		"--schedule", `drop_acks(request="POST /charges/*",count=1,for=10s) with(burst=4)`)
	file, err := reproducer.Read(s.Failures[0].Reproducer)
	if err != nil || !strings.Contains(file.Schedule, `request="POST /charges/*"`) || !strings.Contains(string(file.Signature), "charged_once") {
		t.Errorf("got the reproducer %+v, %v", file, err)
	}
}
