//go:build integration

package daemon_test

import (
	"os"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/daemon"
	"chaosctl/cluster/process/child"
)

func TestMain(m *testing.M) {
	if status, isChild := child.Dispatch([]cluster.Program{daemon.Launcher()}, os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		os.Exit(status)
	}
	goleak.VerifyTestMain(m)
}
