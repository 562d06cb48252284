package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"chaosctl/test/suites/containers/plan"
)

// chaosctl runs projects with the real program.
type chaosctl struct{ program, image, cache string }

// run starts a campaign whose cycle outlasts the plan, and interrupts it when the observer has printed its report.
func (c chaosctl) run(ctx context.Context, p project, dir string) (plan.Report, error) {
	if err := p.write(dir, c.image); err != nil {
		return nil, err
	}
	if err := writeYAML(filepath.Join(dir, "system.yaml"), p.description()); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, c.program, "run", "--system=system.yaml", "--schedule="+p.schedule(),
		"--cycles=1", "--concurrency=1", "--rate=10", "--probe-rate=1", "--max-recovery=1m", "--verbose")
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), "CHAOSCTL_IMAGE_CACHE="+c.cache)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.WaitDelay = time.Minute
	found := make(chan plan.Report)
	go func() {
		report := awaitReport(ctx, dir)
		cancel()
		found <- report
	}()
	output, exit := cmd.CombinedOutput()
	cancel()
	report := <-found
	if report == nil {
		report = plan.Report{plan.FailureKey: describeFailure(exit, string(output))}
	}
	return report, os.WriteFile(filepath.Join(dir, "output"), output, 0o644)
}

func describeFailure(exit error, output string) string {
	if strings.Contains(output, "E_NOT_READY") {
		return didNotStart
	}
	_, message, _ := strings.Cut(output, "error: ")
	return fmt.Sprintf("no report: %v: %.300s", exit, message)
}

// awaitReport polls the logs of the nodes. It returns nil when the context ends.
func awaitReport(ctx context.Context, dir string) plan.Report {
	ticks := time.Tick(100 * time.Millisecond)
	for {
		logs, _ := filepath.Glob(filepath.Join(dir, "runs/*/.work/*/cycle-*/node*.log")) // the pattern is valid
		for _, path := range logs {
			text, _ := os.ReadFile(path) // the campaign may have removed it
			if report := findReport(string(text)); report != nil {
				return report
			}
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticks:
		}
	}
}

func (p project) description() mapping {
	jobs := []string{}
	roles := map[string]mapping{plan.Observer: {"serves": true, "holds_data": true}}
	for _, s := range p.services {
		if s.IsJob && !p.isAwaited(s, plan.Completed) {
			jobs = append(jobs, s.Name)
		}
		if !s.IsJob {
			roles[s.Name] = mapping{}
		}
	}
	if p.cannotStart { // chaosctl awaits an unhealthy dependency for this long
		for _, role := range roles {
			role["ready_timeout"] = "15s"
		}
	}
	return mapping{
		"compose":    mapping{"files": []string{"compose.yaml"}, "jobs": jobs},
		"roles":      roles,
		"operations": mapping{"ping": mapping{"request": "PUT /", "timeout": "30s"}},
		"actions":    mapping{"begin": "POST " + plan.BeginPath},
	}
}

func (p project) schedule() string {
	const begin = "begin(node=" + plan.Observer + ")"
	steps := []string{begin}
	for _, s := range p.services {
		if s.Fault != "" {
			steps = append(steps, fmt.Sprintf("on log %q %s(node=%s,down=200ms)", plan.FaultLine+s.Name, s.Fault, s.Name))
		}
	}
	// This step keeps the round open. At its end, a campaign would give up on slow starts, and restart the nodes that are down.
	steps = append(steps, fmt.Sprintf("after %s %s", runTimeout, begin))
	return strings.Join(steps, " and ")
}
