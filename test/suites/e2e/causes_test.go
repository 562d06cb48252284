//go:build e2e

package e2e_test

import (
	"encoding/json"
	"slices"
	"testing"

	"chaosctl/metrics"
	"chaosctl/metrics/failure"
	"chaosctl/test/support/needs"
)

func newCausesProject(t *testing.T) project {
	t.Helper()
	needRoot(t)
	p := project{newWorkspace(t, currentUser()), t}
	p.save("causes.py", string(fileContent(t, "testdata/causes.py")))
	p.save("causes.yaml", `name: causes
vars: {bug: ignores-errors}
node: {command: "python3 -SB causes.py {{.Dir}} {{.Vars.bug}} {{.Port}}"}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /}
guarantees: {copies: 1}
defaults: {nodes: 1, writes: 30, concurrency: 2, settle_timeout: 1s}
`)
	return p
}

func runCauses(p project, status int, fault string, more ...string) metrics.Summary {
	p.t.Helper()
	return p.ask(status, append([]string{"run", "--system", "causes.yaml", "--cycles", "1", "--fault", fault}, more...)...)
}

func TestEntryOfAChainAcceptsOnlyItsCause(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	const chain = "stop(down=20ms) then at once power_cut(down=20ms) with(burst=10)"
	p := newCausesProject(t)
	found := runCauses(p, 1, chain, "--set", "bug=never-syncs").Failures[0]
	if !found.Cause.Shown || !slices.Equal(found.Cause.Faults, []string{"power_cut"}) || found.PowerCut == nil {
		t.Fatalf("the missing sync has the cause %+v", found.Cause)
	}
	if files := found.PowerCut.Suspects(); len(files) != 1 || files[0].File != "journal" || !files[0].HasKeys {
		t.Errorf("it blames %#v", files)
	}
	entries, _ := json.Marshal(found.Entries)
	p.save("known.yaml", string(entries))

	runCauses(p, 3, chain, "--set", "bug=never-syncs", "--known", "known.yaml", "--fail-fast", "--id", "known") // no cycle has passed
	p.run(t, currentUser(), "check", "runs/known").wantStatus(t, 3)

	other := runCauses(p, 1, chain, "--set", "bug=truncates-at-stop", "--known", "known.yaml")
	if f := other.Failures[0]; !slices.Equal(f.Cause.Faults, []string{"stop"}) || f.PowerCut != nil || f.Disk != failure.IntactDisk {
		t.Errorf("the loss at a stop is %+v", f)
	}
}

func TestLossThatAKillCausesBlamesNoSync(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	s := runCauses(newCausesProject(t), 1, "power_cut", "--set", "bug=forgets")
	if f := s.Failures[0]; !slices.Equal(f.Cause.Faults, []string{"kill"}) || f.PowerCut != nil || slices.Contains(s.BrokenGuarantees, "synced") {
		t.Errorf("it breaks %v with %+v", s.BrokenGuarantees, f)
	}
}

func TestADescriptionRefusesAnotherProgram(t *testing.T) {
	t.Parallel()
	r := newCausesProject(t).run(t, currentUser(), "run", "--system", "causes.yaml", "--cycles", "1", "--bin", "true")
	r.wantStatus(t, 2)
	r.wantOneError(t, "--bin", "names its program itself", "(E_USAGE)")
}

func TestReportsShowTheSmallestCase(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	p := newCausesProject(t)
	r := p.run(t, currentUser(), "run", "--system", "causes.yaml", "--cycles", "1", "--fault", "power_cut", "--set", "bug=forgets", "--id", "it")
	wantPhrases(t, "the result", r.stdout, "after kill", "before the kill", "runs/it/trials/1")
	wantPhrases(t, "show", p.run(t, currentUser(), "show", "runs/it/trials/1").stdout, "before the kill")
	p.run(t, currentUser(), "report", "runs")
	wantPhrases(t, "the page", string(fileContent(t, p.dir+"/site/runs/it/index.html")), "before the kill", "cycles/trial-1.html")
	wantPhrases(t, "the trial", string(fileContent(t, p.dir+"/site/runs/it/cycles/trial-1.html")), "before the kill", "show it/trials/1")
}

func TestShowTellsTheOutcomesOfCalls(t *testing.T) {
	needs.Long(t)
	t.Parallel()
	for fault, phrases := range map[string][]string{
		"disk_error(call=sync,file=journal,count=1,for=300ms) then power_cut": {"sync of journal failed with EIO", "its failed syncs lost up to"},
		"disk_full(file=journal,short=true,count=1,for=300ms) then kill":      {"write of journal stored", "and returned no error"},
	} {
		for _, lab := range []string{"plain", "sandbox"} {
			p := newCausesProject(t)
			runCauses(p, 1, fault, "--lab", lab, "--id", "it")
			wantPhrases(t, lab, p.run(t, currentUser(), "show", "runs/it").stdout, phrases...)
		}
	}
}

func TestShowNamesAFileThatOnlyTheDriveHasFailed(t *testing.T) {
	t.Parallel()
	p := newCausesProject(t)
	p.run(t, currentUser(), "run", "--system", "causes.yaml", "--cycles", "1", "--fault", "disk_error(operation=fsync,for=300ms)",
		"--set", "bug=writes-through", "--id", "it")
	wantPhrases(t, "show", p.run(t, currentUser(), "show", "runs/it", "--output", "json").stdout, "write-back of journal failed with EIO")
}
