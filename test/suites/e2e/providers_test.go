//go:build e2e

package e2e_test

import (
	"strings"
	"testing"

	"chaosctl/metrics"
)

// paymentsProject has testdata/payments.yaml, with some lines more.
func paymentsProject(t *testing.T, lines string) project {
	p := project{newWorkspace(t, currentUser()), t}
	p.save("payments.py", string(fileContent(t, "testdata/payments.py")))
	p.save("payments.yaml", string(fileContent(t, "testdata/payments.yaml"))+lines)
	return p
}

func TestSecondChargeFailsWithoutAnInvariant(t *testing.T) {
	t.Parallel()
	p := paymentsProject(t, "")
	run := []string{"run", "--system", "payments.yaml", "--set", "mode=blind", "--cycles", "1", "--max-recovery", "2s", "--schedule"}
	f := p.ask(1, append(run, aloneWith("order", "drop_acks", "POST /charges"))...).Failures[0]
	if want := "order is done twice at provider if the response to shop → provider: POST /charges is lost"; f.Title != want {
		t.Errorf("the title is %q, want %q", f.Title, want)
	}
	p.wantReplay(1, metrics.SameFailure, f.Reproducer, "--cycles", "1")
	p.saveKnown(f.Entries)
	underLoad := `http_error(request="POST /charges",delivered=true,count=1,for=10s) with(burst=4)`
	run = append(run, underLoad, "--schedule", "pause(node=shop,for=50ms) with(burst=4)", "--known", "known.yaml")
	if s := p.ask(0, run...); len(s.Failures) != 1 || !s.Failures[0].Known {
		t.Errorf("with its entry, the failures are %+v", s.Failures)
	}
}

func TestRepeatedCallsOfACorrectShopPass(t *testing.T) {
	t.Parallel()
	p := paymentsProject(t, `invariants:
  charged_once: {at: provider, request: GET /charges, result: length == (unique | length)}
  mailed: {each: order, at: mail, request: "GET /messages?to={{.Key}}@example.com", result: '.[0].subject == "Thanks"'}
`)
	var rounds []string
	for _, request := range []string{"POST /login", "POST /search", "POST /charges", "DATA"} {
		rounds = append(rounds, strings.TrimSuffix(aloneWith("order", "drop_acks", request), " with(burst=1)"))
	}
	s := p.ask(0, "run", "--system", "payments.yaml", "--cycles", "1", "--schedule", strings.Join(rounds, " then at once ")+" with(burst=1)")
	wantPhrases(t, "the listed differences", strings.Join(s.Database.DescribeDifferences(), "\n"), "order is done twice", "too much in shop → mail: DATA")
}
