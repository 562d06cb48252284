//go:build integration

package daemon_test

import (
	"os"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/internal/sys/child"
	"chaosctl/internal/sys/daemon"
)

func TestMain(m *testing.M) {
	if status, isChild := child.Dispatch([]cluster.Program{daemon.Launcher()}, os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		os.Exit(status)
	}
	goleak.VerifyTestMain(m)
}
