//go:build e2e

package e2e_test

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
	"chaosctl/runner/tools/checksystem"
	"chaosctl/test/support/needs"
)

const (
	ordersNode = `name: orders
vars: {variant: correct}
node: {command: "python3 -S orders.py {{.Port}} {{.Dir}} {{.Vars.variant}}", ready_timeout: 60s}
guarantees: {synced: false}
defaults: {nodes: 1, writes: 40, concurrency: 2, settle_timeout: 3s}
`
	ordersAsApplication = ordersNode + `operations: {order: {request: "PUT /orders/{{.Key}}", body: "{}"}}
invariants: {kept: {request: GET /orders, result: ". as $orders | all($acked[]; $orders[.key] != null)"}}
`
	ordersAsStore = ordersNode + `write: {request: "PUT /orders/{{.Key}}", body: "{{.Value}}"}
read: {request: "GET /orders/{{.Key}}"}
read_all: {request: GET /orders}
`
)

func newOrders(t *testing.T, description string) project {
	t.Helper()
	p := project{newWorkspace(t, currentUser()), t}
	p.save("orders.py", string(fileContent(t, "testdata/orders.py")))
	p.save("orders.yaml", description)
	return p
}

func (p project) killOrders(status int, flags ...string) metrics.Summary {
	p.t.Helper()
	return p.ask(status, append([]string{"run", "--system", "orders.yaml", "--fault", "kill", "--cycles", "1", "--max-recovery", "3s"}, flags...)...)
}

func durability(s metrics.Summary) metrics.GuaranteeSummary {
	return s.Guarantees[slices.IndexFunc(s.Guarantees, func(g metrics.GuaranteeSummary) bool { return g.Guarantee == "durable" })]
}

func TestDurabilityCountsAfterItsControl(t *testing.T) {
	t.Parallel()
	p := newOrders(t, ordersAsApplication)
	s := p.killOrders(0)
	if c := s.LossControl; c == nil || !slices.Equal(c.Checkers, []string{"kept"}) || durability(s).Exercised != 1 || len(p.records(t)) != 1 {
		t.Errorf("got the control %+v and %+v", c, durability(s))
	}
	if s := p.killOrders(0, "--guarantees", "durable=false"); s.LossControl != nil {
		t.Errorf("a service without the guarantee got the control %+v", s.LossControl)
	}
}

func withDataOutside(description string) string {
	return strings.Replace(description, "{{.Dir}}", "{{.Folder}}", 1)
}

func TestKillsTestDataOutside(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const each = ordersNode + `operations: {order: {request: "PUT /orders/{{.Key}}", body: "{}"}}
invariants: {kept: {each: order, request: "GET /orders/{{.Key}}"}}
`
	for name, test := range map[string]struct {
		description, flags string
		status             int
	}{
		"list":      {ordersAsApplication, "", 0},
		"each":      {each, "", 0},
		"store":     {ordersAsStore, "", 0},
		"beside":    {strings.Replace(ordersAsStore, "{{.Dir}}", "{{printf `%s/..` .Dir}}", 1), "", 0},
		"plain lab": {ordersAsStore, "--lab plain", 0},
		"loss":      {ordersAsApplication, "--set variant=forgets", 1},
		"power cut": {ordersAsApplication, "--fault power_cut --guarantees synced=true --parallel 1", 3},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newOrders(t, withDataOutside(test.description))
			s := p.killOrders(test.status, strings.Fields(test.flags+" --id outside")...)
			if test.status == 0 {
				wantPhrases(t, "the notes", strings.Join(s.Notes, "\n"), `/orders"]`, "durability is not verified")
			}
			p.run(t, currentUser(), "check", "runs/outside").wantStatus(t, test.status)
		})
	}
}

func TestBlindDescriptionIsInconclusive(t *testing.T) {
	t.Parallel()
	blind := strings.Replace(ordersAsApplication, "$acked[]", `$acked[] | select(.name == \"sale\")`, 1)
	for name, test := range map[string]struct{ description, note string }{
		"nothing is selected":         {blind, ""},
		"nothing outside is selected": {withDataOutside(blind), `/orders"]`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newOrders(t, test.description)
			s := p.killOrders(3, "--id", "blind")
			if g := durability(s); g.Exercised > 0 || g.Unverified != 1 || !strings.Contains(s.Reasons[0], "a loss would not be noticed") {
				t.Errorf("got %+v and the reasons %q", g, s.Reasons)
			}
			if !strings.Contains(strings.Join(s.Notes, "\n"), test.note) {
				t.Errorf("the notes %q lack %s", s.Notes, test.note)
			}
			p.run(t, currentUser(), "check", "runs/blind").wantStatus(t, 3)
		})
	}
}

func TestControlTellsAnOutageFromAnEmptyStock(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for variant, want := range map[string]struct {
		status int
		cause  string
	}{"stays-closed": {1, "fault"}, "sells-out": {0, "load"}} {
		t.Run(variant, func(t *testing.T) {
			t.Parallel()
			p := newOrders(t, ordersAsApplication)
			p.killOrders(want.status, "--set", "variant="+variant)
			if refusals := p.records(t)[0].Liveness.Refusals; len(refusals) != 1 || string(refusals[0].Cause) != want.cause {
				t.Errorf("got %+v, want the cause %s", refusals, want.cause)
			}
		})
	}
}

func TestSingleReadsConfirmTheFinalList(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for variant, want := range map[string]struct {
		status  int
		checker string
	}{"has-pages": {3, "assumptions"}, "lost-index": {1, "recovery_time"}, "wrong-index": {1, "recovery_time"}} {
		t.Run(variant, func(t *testing.T) {
			t.Parallel()
			p := newOrders(t, ordersAsStore)
			p.killOrders(want.status, "--set", "variant="+variant)
			if f := finding(t, p.records(t)[0], want.checker); f.Verdict == metrics.Pass || !strings.Contains(f.Reason, "list") {
				t.Errorf("got %+v", f)
			}
		})
	}
}

func TestReplayWithoutAChangeClaimsNoFix(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := newProject(t, "forgets")
	// The bug is in a file that the description does not name, like a system library.
	p.save("store.py", "exec(open(__file__.replace('store.py', 'library.txt')).read())\n")
	source := string(fileContent(t, "testdata/snapshots.py"))
	p.save("library.txt", source)
	found := p.ask(1, "run", "--system", "store.yaml", "--fault", "kill", "--cycles", "4")
	p.save("library.txt", strings.Replace(source, "forgets", "none", 1))
	file := filepath.Join(p.dir, "loss.yaml")
	unmeasured, _, _ := strings.Cut(string(fileContent(t, found.Failures[0].Reproducer)), "\ncycles:")
	p.save("loss.yaml", unmeasured+"\ncycles: 10\nfailed: 10\n")
	if s := p.wantReplay(0, metrics.Unchanged, file); strings.Contains(s.Replay.Reason, "fixed") {
		t.Errorf("got %q", s.Replay.Reason)
	}
	p.wantReplay(0, metrics.Fixed, file, "--set", "notes=changed")
	p.save("store.yaml", strings.Replace(snapshotsDescription, "copies: 1", "durable: false", 1))
	if s := p.wantReplay(3, metrics.Unproven, file); !strings.Contains(s.Replay.Reason, "guarantees less") {
		t.Errorf("got %q", s.Replay.Reason)
	}
}

func TestBlindDescriptionIsNoFix(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := newOrders(t, ordersAsApplication)
	found := p.killOrders(1, "--set", "variant=forgets")
	unmeasured, _, _ := strings.Cut(string(fileContent(t, found.Failures[0].Reproducer)), "\ncycles:")
	p.save("loss.yaml", unmeasured+"\ncycles: 10\nfailed: 10\n")
	if s := p.wantReplay(0, metrics.Fixed, "loss.yaml", "--set", "variant=correct"); s.LossControl == nil || !s.LossControl.Reported {
		t.Errorf("the fix has the control %+v", s.LossControl)
	}
	p.save("orders.yaml", strings.NewReplacer("!= null", "!= 0", "python3 -S", "python3 -B -S").Replace(ordersAsApplication))
	if s := p.wantReplay(3, metrics.Unproven, "loss.yaml"); !strings.Contains(s.Replay.Reason, "a loss would not be noticed") {
		t.Errorf("got %q", s.Replay.Reason)
	}
}

func TestFailedStepShowsItsEvidence(t *testing.T) {
	t.Parallel()
	for step, description := range map[string]string{"write": ordersAsStore, "operations": ordersAsApplication} {
		t.Run(step, func(t *testing.T) {
			t.Parallel()
			p := newOrders(t, strings.Replace(description, "PUT /orders/", "PUT /order/", 1))
			r := p.run(t, currentUser(), "check-system", "orders.yaml", "--output", "json")
			r.wantStatus(t, 1)
			var steps []checksystem.Step
			if err := json.Unmarshal([]byte(r.stdout), &steps); err != nil {
				t.Fatal(err)
			}
			last := steps[len(steps)-1]
			hasExchange := strings.HasPrefix(last.Request, "PUT http://") && last.Response == "status 404 no such route"
			if last.Name != step || !hasExchange || !strings.Contains(last.Logs, "node0: no route for /order/") {
				t.Errorf("got %+v", last)
			}
		})
	}
}
