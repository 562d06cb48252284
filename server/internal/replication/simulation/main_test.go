//go:build integration

// These tests compute a lot in one goroutine.
//ci:race never

package simulation

import (
	"runtime/debug"
	"testing"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	debug.SetGCPercent(1000) // histories are short-lived
	goleak.VerifyTestMain(m)
}
