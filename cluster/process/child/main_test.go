package child

import (
	"os"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	if status, isChild := Dispatch(inheritancePrograms(), os.Args, os.Stdin, os.Stdout, os.Stderr); isChild {
		os.Exit(status)
	}
	goleak.VerifyTestMain(m)
}
