//go:build integration

package chaostest_test

import (
	"context"
	"crypto/rand"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	chaos "chaosctl"
	"chaosctl/chaostest"
	"chaosctl/cluster"
	"chaosctl/cluster/system"
	"chaosctl/faults/fault"
	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
	"chaosctl/runner/tools/doctor"
)

// scenarioVariable selects what TestScenario does. The other tests run it in a process of its own, because most scenarios fail.
const scenarioVariable = "SCENARIO"

func TestMain(m *testing.M) {
	if os.Getenv(scenarioVariable) == "no main" {
		os.Exit(m.Run())
	}
	os.Exit(chaostest.Main(m, registry()))
}

// registry has a workload for each verdict.
func registry() chaos.Registry {
	r := withLabs(chaos.Builtin())
	for name, server := range map[string]cluster.Server{"idle": doctor.IdleSystem{}, "unlisted": unlisted{}, "forgetful": forgetful{}} {
		r.Systems = append(r.Systems, system.Kind{
			Name: name, Defaults: system.Defaults{Workload: "pass"}, Open: func(system.Options) cluster.Server { return server },
		})
	}
	r.Systems = append(r.Systems, system.Kind{
		Name: "repaired", Regressions: "testdata/regressions", Open: func(system.Options) cluster.Server { return doctor.IdleSystem{} },
	})
	findings := map[string]metrics.Finding{"pass": check.Pass(), "fail": check.FailAt([]int{3}, "as planned"), "unsure": check.Inconclusive("no idea")}
	for name, finding := range findings {
		r.Checkers = append(r.Checkers, check.Checker{
			Name: "always_" + name, Definition: "It has one verdict.", Family: name, Check: func(*check.Cycle) metrics.Finding { return finding },
		})
		r.Workloads = append(r.Workloads, load.Kind{Name: name, Family: name, New: func(load.Env) (load.Workload, error) {
			return load.Workload{Begin: func(load.Call) load.Request { return load.Request{Key: "key", Send: acknowledge} }}, nil
		}})
	}
	r.Faults = append(r.Faults, fault.Kind{
		Spec: fault.Spec{Name: "nothing", Summary: "does nothing"}, New: func(*fault.Params) fault.Injector { return nothing{} },
	})
	return r
}

func acknowledge(_ context.Context, _ cluster.NodeConfig, sent func()) load.Result {
	sent()
	return load.Result{WriteResult: cluster.WriteResult{Outcome: cluster.Acknowledged}}
}

type nothing struct{}

func (nothing) Inject(_ context.Context, t fault.Target) (fault.Injection, error) {
	return t.Active(history.FaultWindow{Nodes: []int{0}}, nil), nil
}

type unlisted struct{ doctor.IdleSystem }

func (unlisted) Command(cluster.NodeConfig) *exec.Cmd { return cluster.Self("unlisted-node") }

// forgetful refuses every change of rows.
type forgetful struct{ doctor.IdleSystem }

func (forgetful) Write(context.Context, cluster.NodeConfig, cluster.Write) cluster.WriteResult {
	return cluster.WriteResult{Outcome: cluster.Refused, Body: "not today"}
}

func (forgetful) Delete(context.Context, cluster.NodeConfig, cluster.Deletion) cluster.WriteResult {
	return cluster.WriteResult{Outcome: cluster.Refused}
}

func (forgetful) ReadAll(context.Context, cluster.NodeConfig, string) (cluster.NodeContents, error) {
	return cluster.NodeContents{}, nil
}

func campaign(workload string) chaos.Campaign {
	return chaos.Campaign{System: "idle", Workload: workload, Faults: []string{"none"}, Cycles: 1, Writes: 10}
}

func TestScenario(t *testing.T) {
	c := campaign("pass")
	switch scenario := os.Getenv(scenarioVariable); scenario {
	case "fail", "unsure":
		for _, name := range []string{"it's a [sub|test] (1/2)", "it's a [sub|test] (1/2)", "another"} {
			t.Run(name, func(t *testing.T) { chaostest.Run(t, campaign(scenario)) })
		}
		return
	case "must fail":
		chaostest.MustFail(t, c)
	case "must fail, unsure":
		chaostest.MustFail(t, campaign("unsure"))
	case "other checker":
		chaostest.MustFail(t, campaign("fail"), "always_pass")
	case "fault":
		chaostest.CheckFaults(t, chaos.Campaign{Faults: []string{"nothing"}})
		return
	case "system":
		chaostest.CheckSystem(t, chaos.Campaign{System: "forgetful"})
		return
	case "regressions":
		chaostest.Regressions(t, chaos.Campaign{System: "repaired"})
		return
	case "up, assertion":
		chaostest.Up(t, c, func(t *testing.T, _ *chaostest.Cluster) { t.Error("my own assertion") })
		return
	case "up, no effect":
		chaostest.Up(t, c, func(_ *testing.T, nodes *chaostest.Cluster) { nodes.Fault("nothing") })
		return
	case "up, random name":
		t.Run(rand.Text(), func(t *testing.T) { chaostest.Up(t, c, func(*testing.T, *chaostest.Cluster) {}) })
		return
	case "deadline":
		c.Cycles = 100_000
	case "unlisted":
		c.System = scenario
	case "typo":
		c.Faults = []string{"kil"}
	case "no program":
		c = chaos.Campaign{Program: "/nonexistent/ai-memory", Faults: []string{"kill"}}
	}
	chaostest.Run(t, c)
}

// failedRun runs a command that must fail, and returns its output and the campaigns that it has kept.
func failedRun(t *testing.T, scenario string, cmd *exec.Cmd) (output string, kept []string) {
	t.Helper()
	dir := t.TempDir()
	cmd.Env = append(cmd.Environ(), scenarioVariable+"="+scenario, "TMPDIR="+dir)
	out, err := cmd.CombinedOutput()
	if err == nil || strings.Contains(string(out), "panic") {
		t.Fatalf("got %v, want a failed test:\n%s", err, out)
	}
	kept, _ = filepath.Glob(filepath.Join(dir, "chaostest-*", "2*"))
	return string(out), kept
}

func scenarioCommand(t *testing.T, timeout string) *exec.Cmd {
	t.Helper()
	executable, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	return exec.Command(executable, "-test.run=^TestScenario$", "-test.timeout="+timeout)
}

func TestFailuresExplainThemselves(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		scenario, want string
		kept           int
	}{
		{"fail", "◀ as planned", 3},
		{"unsure", "no idea", 3},
		{"must fail", "the verdict is pass, want fail", 1},
		{"must fail, unsure", "the verdict is inconclusive, want fail", 1},
		{"other checker", `not by the checker "always_pass"`, 1},
		{"fault", "effect: no effect", 0},
		{"system", "not today", 0},
		{"deadline", "raise -timeout", 1},
		{"unlisted", `the registry has no program "unlisted-node"`, 1},
		{"up, assertion", "my own assertion", 0},
		{"up, no effect", "nothing had no effect", 0},
		{"up, random name", "did not reach Up", 0},
		{"typo", "did you mean kill", 0},
		{"no program", "Campaign.Program", 0},
		{"no main", "this package needs: func TestMain", 0},
	} {
		t.Run(test.scenario, func(t *testing.T) {
			t.Parallel()
			timeout := "5m"
			if test.scenario == "deadline" {
				timeout = "12s"
			}
			output, kept := failedRun(t, test.scenario, scenarioCommand(t, timeout))
			if !strings.Contains(output, test.want) || len(kept) != test.kept {
				t.Errorf("want %q and %d kept campaigns, got %v and:\n%s", test.want, test.kept, kept, output)
			}
			for _, dir := range kept {
				if !strings.Contains(output, "Campaign   "+dir+"\n") {
					t.Errorf("the output does not name %s:\n%s", dir, output)
				}
			}
		})
	}
}

func TestRegressionsAreSubtests(t *testing.T) {
	t.Parallel()
	cmd := scenarioCommand(t, "5m")
	cmd.Args = append(cmd.Args, "-test.v")
	output, _ := failedRun(t, "regressions", cmd)
	for _, want := range []string{"PASS: TestScenario/fixed", "FAIL: TestScenario/back", "SKIP: TestScenario/stale", "the same failure"} {
		if !strings.Contains(output, want) {
			t.Errorf("want %q in:\n%s", want, output)
		}
	}
}

func TestThePrintedCommandRepeatsOneSubtest(t *testing.T) {
	t.Parallel()
	repeat := regexp.MustCompile(`Repeat +(CHAOSTEST_SEED=.*)`)
	output, _ := failedRun(t, "fail", scenarioCommand(t, "5m"))
	commands := repeat.FindAllStringSubmatch(output, -1)
	if len(commands) != 3 {
		t.Fatalf("want a command for each of 3 subtests:\n%s", output)
	}
	cmd := exec.Command("sh", "-c", commands[1][1])
	cmd.Dir = "/"
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=-vet=off") // as in make test, whose packages Go has compiled
	output, _ = failedRun(t, "fail", cmd)
	if again := repeat.FindAllStringSubmatch(output, -1); len(again) != 1 || again[0][1] != commands[1][1] {
		t.Errorf("%s did not run the same subtest with the same seed:\n%s", commands[1][1], output)
	}
}

func TestParallelCampaignsShareAFolderAndLeaveItEmpty(t *testing.T) {
	t.Parallel()
	pass, fail := campaign("pass"), campaign("fail")
	pass.Out = t.TempDir()
	fail.Out = pass.Out
	t.Run("group", func(t *testing.T) {
		for range 2 {
			t.Run("pass", func(t *testing.T) { t.Parallel(); chaostest.Run(t, pass) })
			t.Run("fail", func(t *testing.T) { t.Parallel(); chaostest.MustFail(t, fail, "always_fail") })
		}
	})
	if left, err := os.ReadDir(pass.Out); err != nil || len(left) > 0 {
		t.Errorf("left: %v, %v", left, err)
	}
}
