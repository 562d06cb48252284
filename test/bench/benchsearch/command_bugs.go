package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/metrics"
	"chaosctl/runner/tools/crashcommand"
)

const commandBugExtension = ".json"

// commandBug stands in for a reproducer, which the crash points of a command do not have.
type commandBug struct {
	Program string `json:"program"` // and its package
	IsConda bool   `json:"conda"`   // the package is from conda-forge, and not from PyPI
	Version string `json:"version"`
	// System is the description of a migration's database. The script install beside it provides the Program, which is then a path.
	System    string            `json:"system"`
	Files     map[string]string `json:"files"` // the content of its folder, by name
	Arguments []string          `json:"arguments"`
	Fault     string            `json:"fault"`
	Reason    string            `json:"reason"` // a part of the reason of a failed point

	name string
}

func readCommandBugs(folder string) ([]commandBug, error) {
	paths, err := filepath.Glob(filepath.Join(folder, "*"+commandBugExtension))
	if err != nil {
		return nil, err
	}
	bugs := make([]commandBug, len(paths))
	for i, path := range paths {
		text, err := os.ReadFile(path)
		if err != nil {
			return nil, err
		}
		decoder := json.NewDecoder(bytes.NewReader(text))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&bugs[i]); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		bugs[i].name = strings.TrimSuffix(filepath.Base(path), commandBugExtension)
	}
	return bugs, nil
}

// install returns the absolute path of the program.
func (b commandBug) install(folder string) (string, error) {
	if b.System != "" {
		if err := runTool(installerBeside(b.System)); err != nil {
			return "", err
		}
		return filepath.Abs(b.Program)
	}
	home, err := filepath.Abs(filepath.Join(folder, b.Program+"-"+b.Version))
	if err != nil {
		return "", err
	}
	program := filepath.Join(home, "bin", b.Program)
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	requirement := b.Program + "==" + b.Version
	if b.IsConda {
		return program, runTool("micromamba", "create", "--quiet", "--yes", "--prefix", home, "--channel", "conda-forge", requirement)
	}
	if err := runTool("python3", "-m", "venv", home); err != nil {
		return "", err
	}
	return program, runTool(filepath.Join(home, "bin", "pip"), "install", "--quiet", "--disable-pip-version-check", requirement)
}

// sweep keeps the input beside the result, so that chaosctl replay can test a fix.
func (b commandBug) sweep(program, out string) (report crashcommand.Report, err error) {
	input := filepath.Join(out, b.name, "input")
	if err := os.MkdirAll(input, 0o755); err != nil {
		return report, err
	}
	for name, content := range b.Files {
		if err := os.WriteFile(filepath.Join(input, name), []byte(content), 0o600); err != nil {
			return report, err
		}
	}
	chaosctl, err := filepath.Abs(currentBuild)
	if err != nil {
		return report, err
	}
	args := []string{"crash-points", "--quiet", "--output", "json", "--out", "..", "--fault", b.Fault}
	if b.System != "" {
		system, err := filepath.Abs(b.System)
		if err != nil {
			return report, err
		}
		args = append(args, "--system", system, "--fail-fast") // each point runs the migration twice
	}
	cmd := exec.Command(chaosctl, slices.Concat(args, []string{"--", program}, b.Arguments)...)
	cmd.Dir = input
	var log strings.Builder
	cmd.Stderr = &log
	text, status := cmd.Output()
	if err := json.Unmarshal(text, &report); err != nil || report.Dir == "" {
		return report, errors.Join(fmt.Errorf("chaosctl crash-points has no result: %s%s", text, &log), status)
	}
	return report, nil
}

func (b commandBug) isShownBy(p crashcommand.Point) bool {
	return p.Verdict == metrics.Fail && strings.Contains(p.Reason, b.Reason)
}

// replay prints one row, also after an error.
func (b commandBug) replay(o options) error {
	outcome := metrics.NotRun
	var report crashcommand.Report
	defer func() {
		took := time.Duration(report.DurationMS) * time.Millisecond
		fmt.Printf("| %s | %s | %s | %d of %d | %.0f |\n", b.name, b.Version, outcome, report.Failed, report.Checked, took.Seconds())
	}()
	program, err := b.install(o.programs)
	if err != nil {
		return err
	}
	if report, err = b.sweep(program, o.out); err != nil {
		return err
	}
	if !slices.ContainsFunc(report.Points, b.isShownBy) {
		outcome = metrics.Unproven
		return fmt.Errorf("the failure did not show again: %s: see %s", report.Summary, report.Dir)
	}
	outcome = metrics.SameFailure
	return nil
}
