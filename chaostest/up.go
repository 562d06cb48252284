package chaostest

import (
	"cmp"
	"context"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	chaos "chaosctl"
	"chaosctl/cluster/lab/feature"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/tools/up"
	"chaosctl/runner/tools/up/api"
)

// testVariable names the test for which Up has started this process.
const testVariable = "CHAOSTEST_UP"

// Up starts a cluster for one test, and calls a function that can inject faults. Of the campaign, only the settings of the nodes count,
// such as System, Set and Nodes. The system needs no workload.
//
// The function must run in the network of the cluster. So Up runs the test again in another process, and only calls the function there.
// Keep all of the test within the function, and call Up once per test or subtest.
func Up(t *testing.T, c chaos.Campaign, test func(*testing.T, *Cluster)) {
	t.Helper()
	p := mustHaveMain(t)
	if _, isRepeated := p.upTests.LoadOrStore(t, true); isRepeated {
		t.Fatal("chaostest: Up was called twice: give each cluster a subtest")
	}
	switch wanted := os.Getenv(testVariable); {
	case wanted == "":
		p.runBesideCluster(t, c)
	case wanted == t.Name():
		t.Log(reachedMark)
		test(t, Connect(t))
	case !strings.HasPrefix(wanted, t.Name()+"/"): // a parent only leads to the wanted test
		t.Fatalf("chaostest: %s has a cluster already: use that, or its Reset", wanted)
	}
}

// reachedMark shows that the other process has called the function. A subtest with a random name would pass without running.
const reachedMark = "chaostest: the cluster is up"

func (p *process) runBesideCluster(t *testing.T, c chaos.Campaign) {
	t.Helper()
	_, ctx := limit(t)
	ctx = feature.AllowProbes(ctx)
	c.Seed = cmp.Or(c.Seed, os.Getenv(seedVariable))
	plan, warnings, err := campaign.PlanUp(ctx, runner.Registry(p.registry), campaign.Request(c))
	must(t, err)
	for _, warning := range warnings {
		t.Logf("warning: %v", warning)
	}
	must(t, plan.Preflight(ctx))
	output, err := os.Create(filepath.Join(t.TempDir(), "output"))
	must(t, err)
	defer output.Close()
	input, err := os.Open(os.DevNull)
	must(t, err)
	defer input.Close()
	executable, err := os.Executable()
	must(t, err)

	status, runErr := plan.Run(ctx, up.Options{
		Executable: executable, Path: executable, Args: testArguments(executable, t.Name()), Dir: p.dir,
		Env: append(os.Environ(), testVariable+"="+t.Name()), Streams: [3]*os.File{input, output, output},
		Progress: func(string) {}, Ready: func(api.Cluster) {}, Warn: func(problem string) { t.Error(problem) },
		Refused: func(note string) { t.Log(note) },
	})
	printed, err := os.ReadFile(output.Name())
	must(t, err)
	text := string(printed)
	t.Log("beside the cluster:\n| " + strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n| "))
	must(t, cmp.Or(context.Cause(ctx), runErr))
	switch {
	case status != 0:
		t.Fatalf("Repeat     %s", p.repeatCommand(t.Name(), plan.Campaign.Seed.String()))
	case strings.Contains(text, "--- SKIP: "+t.Name()+" ("):
		t.SkipNow()
	case !strings.Contains(text, reachedMark):
		t.Fatal("chaostest: the test did not reach Up when it ran again: its name must be the same in each run")
	}
}

// testArguments runs one test with the user's own flags. Most flags of package testing would write to the files of this process.
func testArguments(executable, test string) []string {
	args := []string{executable, "-test.v", "-test.run=" + testPattern(test)}
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") || slices.Contains([]string{"test.short", "test.skip", "test.gocoverdir"}, f.Name) {
			args = append(args, "-"+f.Name+"="+f.Value.String())
		}
	})
	return args
}
