//go:build e2e

package e2e_test

import (
	"runtime"
	"slices"
	"strings"
	"testing"

	"chaosctl/metrics"
)

const (
	ordinaryChanges = `write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}", not_leader: [421]}
delete: {request: "DELETE /keys/{{.Key}}", not_leader: [421]}
read: {request: "GET /keys/{{.Key}}", not_leader: [421]}
`
	ordinaryStore = ordinaryChanges + "read_all: GET /own\n"
	ordinaryShop  = `invariants: {kept: {each: order, request: "GET /keys/{{.Key}}", not_leader: [421]}}
operations:
  order: {request: "PUT /keys/{{.Key}}", body: "{}", refused: [409], not_leader: [421]}
`
)

// ordinary is a project with testdata/ordinary.py.
type ordinary struct{ project }

func newOrdinary(t *testing.T, habit, requests string) ordinary {
	t.Helper()
	p := project{newWorkspace(t, currentUser()), t}
	p.save("ordinary.py", string(fileContent(t, "testdata/ordinary.py")))
	p.save("service.yaml", `name: ordinary
node: {command: "python3 -S ordinary.py {{.Port}} {{.Dir}} `+habit+` {{.Node}} {{.Peers}}", ready_timeout: 60s}
defaults: {nodes: 1, parallel: 1}
`+requests)
	return ordinary{p}
}

func (o ordinary) campaign(status int, flags ...string) metrics.Summary {
	o.t.Helper()
	if !slices.Contains(flags, "--cycles") {
		flags = append(flags, "--cycles", "1")
	}
	return o.ask(status, append([]string{"run", "--system", "service.yaml", "--seed", "1"}, flags...)...)
}

func (o ordinary) wantNote(s metrics.Summary, words string) {
	o.t.Helper()
	if !strings.Contains(strings.Join(s.Notes, "\n"), words) {
		o.t.Errorf("the notes %q lack %q", s.Notes, words)
	}
}

func TestOrdinaryFollowersRefuseReads(t *testing.T) {
	t.Parallel()
	const leader = "leader: GET /leader\n"
	flags := []string{"--fault", "none", "--nodes", "2"}
	newOrdinary(t, "none", leader+ordinaryStore).campaign(0, append(flags, "--workload", "mixed")...)
	newOrdinary(t, "none", leader+ordinaryShop).campaign(0, flags...)
	o := newOrdinary(t, "none", leader+ordinaryChanges)
	o.wantNote(o.campaign(0, flags...), "the copies of followers are not verified")
}

func TestOrdinaryCachePassesItsCheck(t *testing.T) {
	t.Parallel()
	o := newOrdinary(t, "evicts", ordinaryStore+"guarantees: {durable: false}\n")
	o.run(t, currentUser(), "check-system", "service.yaml").wantStatus(t, 0)
}

func TestFaultsStopAProgramInVfork(t *testing.T) {
	t.Parallel()
	o := newOrdinary(t, "spawns", ordinaryStore)
	o.campaign(0, "--fault", "pause(node=0)")
	if runtime.GOARCH == "amd64" {
		o.campaign(0, "--fault", "clock_skew(node=0)")
	}
}

func TestOrdinaryWrongResponsesAreNamedOrFail(t *testing.T) {
	t.Parallel()
	echo := func(key string) string {
		return ordinaryShop + `  echo: {request: "GET /echo/{{.Key}}", ` + key + ": .key == $request.key}\n"
	}
	newOrdinary(t, "none", echo("always")).campaign(0, "--fault", "none")

	o := newOrdinary(t, "mixes-up", echo("expect"))
	o.wantNote(o.campaign(0, "--fault", "none"), "operations.echo that broke its expect")

	o = newOrdinary(t, "mixes-up", echo("always"))
	o.campaign(1, "--fault", "none")
	if f := finding(t, o.records(t)[0], "wrong_responses"); f.Verdict != metrics.Fail || !strings.Contains(f.Reason, "another") {
		t.Errorf("got %+v", f)
	}
}

func TestOrdinaryReadLacksNotFound(t *testing.T) {
	t.Parallel()
	o := newOrdinary(t, "misses-as-null", ordinaryChanges)
	o.wantNote(o.campaign(3, "--fault", "none", "--workload", "mixed", "--writes", "300"), "read.not_found")
	r := o.run(t, currentUser(), "crash-points", "--system", "service.yaml")
	r.wantStatus(t, 3)
	if !strings.Contains(r.stdout+r.stderr, "read.not_found") {
		t.Errorf("crash-points does not name the key: %s%s", r.stdout, r.stderr)
	}
}
