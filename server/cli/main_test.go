package cli_test

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"go.uber.org/goleak"

	"chaosctl/server/cli"
)

// runAsProgram is an environment variable that makes the test binary run the program instead of tests.
const runAsProgram = "AIMEMORY_TEST_AS_PROGRAM"

// programEnv returns the environment of the program. By default, the race detector would sleep for a second at each exit.
func programEnv(home string) []string {
	return []string{runAsProgram + "=1", "HOME=" + home, "GORACE=atexit_sleep_ms=0"}
}

func TestMain(m *testing.M) {
	if os.Getenv(runAsProgram) != "" {
		ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
		context.AfterFunc(ctx, stop)
		os.Exit(cli.Main(ctx, os.Args, os.Stdin, os.Stdout, os.Stderr))
	}
	goleak.VerifyTestMain(m)
}
