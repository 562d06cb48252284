//go:build e2e

package deploy_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

// cronCommands returns the commands of all crontab lines in a text. In /etc/cron.d, they follow the name of a user.
func cronCommands(text string) []string {
	var commands []string
	for _, match := range regexp.MustCompile(`(?m)^(?:[\d*/,-]+ +){5}(?:root +)?(.+)$`).FindAllStringSubmatch(text, -1) {
		commands = append(commands, match[1])
	}
	return commands
}

// TestCrontabLines runs the lines from the documentation as cron does: with sh, in the home folder, and with hardly any
// environment. Only the folders and the ten minutes are replaced. The fault needs iptables, which is not in cron's PATH.
func TestCrontabLines(t *testing.T) {
	needs.Namespaces(t)
	seen := map[string]bool{}
	for _, file := range []string{"docs/guides/ci.md", "deploy/crontab"} {
		commands := cronCommands(readFile(t, "../../..", file))
		if len(commands) == 0 {
			t.Errorf("%s has no crontab line", file)
		}
		for _, command := range commands {
			if !seen[command] {
				t.Run(file, func(t *testing.T) { checkNightlyJob(t, command) })
			}
			seen[command] = true
		}
	}
}

// TestTimer runs the commands of the service that the installed timer starts. env -S splits words in place of systemd.
func TestTimer(t *testing.T) {
	needs.Namespaces(t)
	var commands []string
	unit := readFile(t, prefix, "lib/systemd/system/chaosctl.service")
	for _, match := range regexp.MustCompile(`(?m)^EnvironmentFile=-(.+)$`).FindAllStringSubmatch(unit, -1) {
		commands = append(commands, fmt.Sprintf("if [ -e %s ]; then . %[1]s; fi", match[1]))
	}
	for _, match := range regexp.MustCompile(`(?m)^ExecStart(?:Pre)?=(.+)$`).FindAllStringSubmatch(unit, -1) {
		commands = append(commands, `env -S "`+match[1]+`"`)
	}
	checkNightlyJob(t, strings.Join(commands, " && "))
}

// checkNightlyJob runs a job without the user's file of flags, and with one.
func checkNightlyJob(t *testing.T, command string) {
	t.Helper()
	runAsCron(t, t.TempDir(), command)

	home := t.TempDir()
	const flags = `CHAOSCTL_FLAGS="--id mine --gate write_p50<1h --gate 'write_max < 2h'"`
	if err := os.WriteFile(filepath.Join(home, "flags"), []byte(flags), 0o644); err != nil {
		t.Fatal(err)
	}
	runAsCron(t, home, command)
	if stored := readFile(t, home, "chaosctl/mine/campaign.json"); !strings.Contains(stored, "write_p50") || !strings.Contains(stored, "write_max") {
		t.Errorf("the campaign lacks the user's gates:\n%s", stored)
	}
}

// wantMetricsOfAlerts checks that a file has every metric that the alerts read. The shipped jobs have no gate.
func wantMetricsOfAlerts(t *testing.T, file string) {
	t.Helper()
	written := readFile(t, file)
	names := regexp.MustCompile(`chaosctl_\w+`).FindAllString(readFile(t, prefix, "share/chaosctl/chaosctl.rules.yml"), -1)
	if len(names) == 0 {
		t.Fatal("the alerts read no metrics")
	}
	for _, name := range names {
		if name != "chaosctl_gate_met" && !regexp.MustCompile(`(?m)^`+name+`[ {]`).MatchString(written) {
			t.Errorf("an alert reads %s, which the job did not write", name)
		}
	}
}

func runAsCron(t *testing.T, home, command string) {
	t.Helper()
	short := strings.NewReplacer("/usr/local/", prefix+"/", "/var/lib/", home+"/", "/etc/default/chaosctl", home+"/flags",
		"--for 10m", "--fault partition --cycles 1").Replace(command)
	if short == command || !strings.Contains(short, "--cycles 1") {
		t.Fatalf("cannot shorten %q", command)
	}
	cron := exec.CommandContext(t.Context(), "env", "-i", "HOME="+home, "LOGNAME=root", "SHELL=/bin/sh", "PATH=/usr/bin:/bin", "/bin/sh", "-c", short)
	cron.Dir = home
	if out, err := cron.CombinedOutput(); err != nil || len(out) > 0 {
		t.Errorf("%s: %v; a pass must print nothing, got:\n%s", short, err, out)
	}
	wantMetricsOfAlerts(t, filepath.Join(home, "prometheus/node-exporter/chaosctl.prom"))
	if records, err := filepath.Glob(filepath.Join(home, "chaosctl", "*", "chaos-report.jsonl")); err != nil || len(records) != 1 {
		entries, _ := os.ReadDir(home)
		t.Errorf("%d campaigns, %v; the home folder has %v", len(records), err, entries)
	}
}
