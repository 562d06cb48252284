//go:build e2e

package e2e_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"testing"

	"chaosctl/test/support/gobuild"
)

// bin is the folder with the programs that TestMain builds.
var bin string

// tinyserverDefects lists the defects that the name of tinyserver can select.
func tinyserverDefects() []string {
	return []string{
		"ack-before-peers", "empty-after-kill", "ack-in-partition", "truncate", "list-20", "never-ack",
		"refuse-chaos", "die-at-start", "quits-on-reset", "quits-on-503", "quits-on-lookup", "quits-on-timeout",
		"lose-at-stop", "rewrite-at-start", "unlink-first", "forget-peer", "strict-watchdog", "ignore-open", "fixed-timeout",
	}
}

func TestMain(m *testing.M) { os.Exit(run(m)) }

func run(m *testing.M) int {
	dir, err := os.MkdirTemp("", "chaosctl-e2e-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	bin = dir
	if err := build(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}

// build builds the programs and links tinyserver under a name for each defect.
func build(ctx context.Context) error {
	if err := os.Chmod(bin, 0o755); err != nil { // tests also run the programs as an ordinary user
		return err
	}
	err := gobuild.Programs(ctx, bin, "chaosctl/cmd/chaosctl", "chaosctl/cmd/ai-memory", "chaosctl/test/services/tinyserver", "chaosctl/server/mutant")
	if err != nil {
		return err
	}
	for _, defect := range tinyserverDefects() {
		if err := os.Link(program("tinyserver"), program("tinyserver-"+defect)); err != nil {
			return err
		}
	}
	return nil
}

func program(name string) string { return filepath.Join(bin, name) }

// countFromEnv returns how often a test repeats something: a few times, unless an environment variable asks for
// more.
func countFromEnv(t *testing.T, variable string, few int) int {
	t.Helper()
	text := os.Getenv(variable)
	if text == "" {
		return few
	}
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 {
		t.Fatalf("%s=%q must be a whole number from 1", variable, text)
	}
	return n
}
