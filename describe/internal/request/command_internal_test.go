package request

import (
	"os/exec"
	"runtime"
	"testing"
)

// Labs end the threads that have entered the network of a node. That must not kill the command of a client.
func TestCommandOutlivesOtherThreads(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "cat")
	input, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	endThreads := func() {
		defer input.Close()
		for range 200 {
			locked := make(chan struct{})
			go func() {
				runtime.LockOSThread()
				close(locked)
			}()
			<-locked
		}
	}
	if err := runAsClient((*exec.Cmd).Start, endThreads)(t.Context(), cmd); err != nil {
		t.Error(err)
	}
}
