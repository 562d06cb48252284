package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"chaosctl/test/suites/containers/plan"
)

func docker(ctx context.Context, arguments ...string) error {
	output, err := exec.CommandContext(ctx, "docker", arguments...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("docker %s: %w: %s", strings.Join(arguments, " "), err, output)
	}
	return nil
}

// runDocker returns the reference. It is an error if Docker does not follow the plan, because two broken runs could agree.
func runDocker(ctx context.Context, p project, dir string) (report plan.Report, err error) {
	if err := p.write(dir, imageTag); err != nil {
		return nil, err
	}
	file := "--file=" + filepath.Join(dir, "compose.yaml")
	defer func() {
		err = errors.Join(err, docker(context.WithoutCancel(ctx), "compose", file, "down", "--volumes", "--timeout=0"))
	}()
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()
	err = docker(ctx, "compose", file, "--progress=quiet", "up", "--detach", "--pull=never")
	failedDependency := regexp.MustCompile(`dependency failed to start|didn't complete successfully`)
	if err != nil && p.cannotStart && failedDependency.MatchString(err.Error()) {
		return plan.Report{plan.FailureKey: didNotStart}, nil
	}
	if err != nil {
		return nil, err
	}
	report, err = followObserver(ctx, p)
	if reason := report[plan.FailureKey]; reason != "" {
		return nil, errors.New("under Docker, " + reason)
	}
	return report, err
}

// followObserver injects the faults that the observer asks for, until it prints its report.
func followObserver(ctx context.Context, p project) (plan.Report, error) {
	observer := p.name + "-" + plan.Observer + "-1"
	if err := docker(ctx, "exec", observer, "/probe", "begin"); err != nil {
		return nil, err
	}
	logs := exec.CommandContext(ctx, "docker", "logs", "--follow", observer)
	output, err := logs.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := logs.Start(); err != nil {
		return nil, err
	}
	defer logs.Wait()         //nolint:errcheck // it is killed
	defer logs.Process.Kill() //nolint:errcheck // it may have ended
	pending := map[string]*service{}
	for _, s := range p.services {
		pending[plan.FaultLine+s.Name+"\n"] = s
	}
	lines := bufio.NewReader(output)
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			return nil, fmt.Errorf("under Docker, the observer printed no report: %w", err)
		}
		if report := findReport(line); report != nil {
			return report, nil
		}
		s := pending[line]
		if s == nil {
			continue
		}
		delete(pending, line)
		for _, command := range []string{string(s.Fault), "start"} {
			if err := docker(ctx, command, s.container); err != nil {
				return nil, err
			}
		}
	}
}
