package faults_test

import (
	"os"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/cluster/disk/simdisk"
	"chaosctl/cluster/hook/tracer"
	"chaosctl/cluster/process/child"
	"chaosctl/faults/fault"
)

// TestMain runs the test binary as a node if nodeEnv is set, and as the helper programs of faults.
func TestMain(m *testing.M) {
	programs := append(tracer.Programs(), fault.FilterProgram(), simdisk.Program())
	if status, isChild := child.Dispatch(programs, os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		os.Exit(status)
	}
	if os.Getenv(nodeEnv) != "" {
		os.Exit(runNode())
	}
	goleak.VerifyTestMain(m)
}
