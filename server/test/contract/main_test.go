//go:build integration

// The code under test runs in other processes.
//ci:race never

package contract

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"chaosctl/test/support/gobuild"
)

// binary is the path of the ai-memory program under test.
var binary string

func TestMain(m *testing.M) { os.Exit(buildAndRun(m)) }

func buildAndRun(m *testing.M) int {
	dir, err := os.MkdirTemp("", "contract-")
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	defer os.RemoveAll(dir)
	binary = filepath.Join(dir, "ai-memory")
	if err := gobuild.Programs(context.Background(), dir, "chaosctl/cmd/ai-memory"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return m.Run()
}
