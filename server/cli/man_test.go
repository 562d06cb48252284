package cli_test

import (
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

// TestManualPage checks the commands and the syntax of the manual page, and that it does not depend on the
// environment.
func TestManualPage(t *testing.T) {
	t.Parallel()
	d := newTestDir(t)
	got := d.run(t, "man")
	if got.exit != 0 || got.err != "" {
		t.Fatalf("%+v", got)
	}
	for _, want := range []string{
		`.TH AI-MEMORY 1 "" "ai-memory 0.6.0" "User Commands"`,
		".SH NAME\n", ".SH SYNOPSIS\n", ".SH OPTIONS\n", ".SH COMMANDS\n", ".SH ENVIRONMENT\n", ".SH FILES\n", ".SH EXIT STATUS\n",
		".SS store\n", ".SS archive purge\n", ".SS agents register\n", ".SS pending approve ID\n", ".SS completions SHELL\n",
		".TP\n\\fB--title, -T TITLE\\fR\n", ".TP\n\\fB--min-count N\\fR\nSkip groups of less than N memories. Default: 3.\n",
		"\nPATH of the database file, or postgres:// URL. Default: ai-memory.db. Environment: AI_MEMORY_DB.\n", "\\fBAI_MEMORY_NO_CONFIG\\fR\n",
	} {
		if !strings.Contains(got.out, want) {
			t.Errorf("%q is missing", want)
		}
	}
	known := regexp.MustCompile(`^\.(nh|TH|SH|SS|TP|PP|EX|EE)( |$)`)
	for line := range strings.Lines(got.out) {
		line = strings.TrimSuffix(line, "\n")
		if strings.HasPrefix(line, ".") && !known.MatchString(line) || strings.HasPrefix(line, "'") {
			t.Errorf("line %q", line)
		}
	}
	d.env = []string{"AI_MEMORY_DB=" + d.path + "/other.db", "AI_MEMORY_AGENT_ID=ann"}
	if other := d.run(t, "man"); other.out != got.out {
		t.Error("the page depends on the environment")
	}
	if groff, err := exec.LookPath("groff"); err == nil {
		lint := exec.CommandContext(t.Context(), groff, "-ww", "-z", "-man", "-Tutf8")
		lint.Stdin = strings.NewReader(got.out)
		if out, err := lint.CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("groff: %v\n%s", err, out)
		}
	}
}
