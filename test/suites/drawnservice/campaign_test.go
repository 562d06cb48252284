//go:build e2e

package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"chaosctl/test/support/gobuild"
	"chaosctl/test/support/needs"
)

var (
	seeds    = flag.Int("seeds", 5, "run this many campaigns")
	first    = flag.Int("first", 1, "begin with this seed")
	busy     = flag.Int("busy", 0, "run this many busy loops meanwhile, and allow inconclusive campaigns")
	atOnce   = flag.Int("at-once", 8, "run this many campaigns at a time")
	chaosctl = flag.String("chaosctl", "", "test the program at this absolute path instead of building it")
)

const (
	fullRun             = 150 // seeds, among which every defect, habit, mistake and claim must occur
	inconclusivePercent = 2
	campaignTimeout     = 3 * time.Minute
)

type programs struct{ chaosctl, service string }

type campaign struct {
	shape  shape
	truth  truth
	result result
}

// TestDrawnCampaigns needs root, for power cuts. The flag -artifacts of "go test" keeps the descriptions, records and campaigns.
func TestDrawnCampaigns(t *testing.T) {
	needs.Long(t)
	needs.Namespaces(t)
	if *seeds < 1 || *first < 1 || *atOnce < 1 {
		t.Fatal("-seeds, -first and -at-once must be at least 1")
	}
	built := build(t)
	for range *busy {
		startBusyLoop(t)
	}
	campaigns := make([]*campaign, *seeds)
	slots := make(chan struct{}, *atOnce) // campaigns mostly wait, so t.Parallel would run too few
	var running sync.WaitGroup
	for i := range campaigns {
		slots <- struct{}{}
		running.Go(func() {
			defer func() { <-slots }()
			t.Run(fmt.Sprint("seed", *first+i), func(t *testing.T) { campaigns[i] = built.test(t, draw(*first+i)) })
		})
	}
	running.Wait()
	campaigns = slices.DeleteFunc(campaigns, func(c *campaign) bool { return c == nil })
	checkUndecided(t, campaigns)
	if len(campaigns) >= fullRun {
		checkCoverage(t, campaigns)
	}
}

func build(t *testing.T) programs {
	t.Helper()
	dir := t.TempDir()
	built := programs{chaosctl: *chaosctl, service: filepath.Join(dir, "drawnservice")}
	packages := []string{"chaosctl/test/suites/drawnservice"}
	if built.chaosctl == "" {
		built.chaosctl = filepath.Join(dir, "chaosctl")
		packages = append(packages, "chaosctl/cmd/chaosctl")
	}
	if err := gobuild.Programs(t.Context(), dir, packages...); err != nil {
		t.Fatal(err)
	}
	return built
}

// startBusyLoop starts a loop that also ends if the test is killed.
func startBusyLoop(t *testing.T) {
	t.Helper()
	loop := exec.CommandContext(t.Context(), "sh", "-c", "while kill -0 $PPID; do :; done")
	if err := loop.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { loop.Wait() })
}

func (p programs) test(t *testing.T, s shape) *campaign {
	t.Helper()
	c := &campaign{shape: s}
	if err := c.run(t.Context(), p, t.ArtifactDir()); err != nil {
		t.Fatalf("%v\n%s", err, c)
	}
	if wrong := append(c.truth.contradictions(c.result), c.result.unlisted(s)...); len(wrong) > 0 {
		t.Errorf("%s\n%s", strings.Join(wrong, "\n"), c)
	}
	return c
}

func (c *campaign) run(ctx context.Context, p programs, dir string) error {
	if err := os.WriteFile(filepath.Join(dir, "service.yaml"), []byte(c.shape.description(p.service)), 0o644); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, campaignTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, p.chaosctl, append([]string{"run", "--system", "service.yaml", "--id", "drawn"}, c.shape.flags()...)...)
	cmd.Dir = dir
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second
	output, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		return err
	}
	cycles, _ := readLines[result](filepath.Join(dir, "runs", "drawn", "chaos-report.jsonl")) // the output says more than this error
	if len(cycles) == 1 {
		c.result = cycles[0]
	}
	c.result.status = cmd.ProcessState.ExitCode()
	if len(cycles) != 1 {
		return fmt.Errorf("the campaign has %d readable cycles, want 1:\n%s", len(cycles), output)
	}
	if c.result.claims, err = readClaims(filepath.Join(dir, "runs", "drawn", "campaign-summary.json")); err != nil {
		return err
	}
	c.truth, err = readTruth(c.shape, dir, c.result.StartedAt.Add(time.Duration(c.result.DurationMS*float64(time.Millisecond))))
	return err
}

func readClaims(path string) (claims []string, _ error) {
	var summary struct {
		Guarantees []struct {
			Guarantee string
			Exercised int
		}
	}
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &summary)
	}
	for _, g := range summary.Guarantees {
		if g.Exercised > 0 {
			claims = append(claims, g.Guarantee)
		}
	}
	return claims, err
}

func (c *campaign) String() string {
	command := fmt.Sprintf("go test -tags e2e ./test/suites/drawnservice -count 1 -v -artifacts -first %d -seeds 1 -busy %d", c.shape.seed, *busy)
	if *chaosctl != "" {
		command += " -chaosctl " + *chaosctl
	}
	return fmt.Sprintf("seed %d: %s\nrecorded outage %s, exit status %d, reasons %q\nguarantees: %v\nrepeat: %s",
		c.shape.seed, c.shape, c.truth.outage, c.result.status, c.result.reasons(), c.result.Guarantees, command)
}

// checkUndecided limits the campaigns that prove nothing, because either the verdict or the truth is open.
func checkUndecided(t *testing.T, campaigns []*campaign) {
	t.Helper()
	statuses := map[int]int{}
	undecided := 0
	for _, c := range campaigns {
		statuses[c.result.status]++
		isClear := c.truth.mustFail() || c.truth.mustPass()
		if c.result.status == inconclusive && !c.truth.isBlind || !isClear {
			undecided++
			t.Logf("undecided\n%s", c)
		}
	}
	t.Logf("%d passed, %d failed, %d inconclusive", statuses[passed], statuses[failed], statuses[inconclusive])
	allowed := max(1, len(campaigns)*inconclusivePercent/100)
	if *busy == 0 && undecided > allowed {
		t.Errorf("%d of %d campaigns are undecided, want at most %d", undecided, len(campaigns), allowed)
	}
}

func checkCoverage(t *testing.T, campaigns []*campaign) {
	t.Helper()
	for _, d := range defects() {
		if !slices.ContainsFunc(campaigns, func(c *campaign) bool { return c.truth.mustFail() && c.shape.defect.name == d.name }) {
			t.Errorf("no service recorded the defect %s", d.name)
		}
	}
	for _, h := range habits() {
		if !slices.ContainsFunc(campaigns, func(c *campaign) bool { return c.truth.mustPass() && c.truth.habits[h] }) {
			t.Errorf("no correct service recorded the habit %s", h)
		}
	}
	for _, l := range links() {
		if !slices.ContainsFunc(campaigns, func(c *campaign) bool { return c.truth.mustFail() && c.shape.link == l }) {
			t.Errorf("no defect preceded a round with the link %s", l)
		}
	}
	for _, m := range mistakes() {
		if !slices.ContainsFunc(campaigns, func(c *campaign) bool { return c.shape.mistake == m }) {
			t.Errorf("no description had the mistake %s", m)
		}
	}
	for _, promise := range promises() {
		if !slices.ContainsFunc(campaigns, func(c *campaign) bool { return slices.Contains(c.result.claims, promise) }) {
			t.Errorf("no campaign exercised %s", promise)
		}
	}
}
