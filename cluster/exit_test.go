package cluster

import (
	"syscall"
	"testing"
)

func TestSIGTERMExplainsNoCrashBehindAScript(t *testing.T) {
	for code, want := range map[int]bool{0: true, 1: true, 143: true, 134: false, 139: false} {
		if got := explains([]syscall.Signal{syscall.SIGTERM}, syscall.WaitStatus(code<<8)); got != want {
			t.Errorf("exit status %d is explained: %v, want %v", code, got, want)
		}
	}
}
