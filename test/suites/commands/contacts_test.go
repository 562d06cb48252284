//go:build integration

package commands

import (
	"fmt"
	"testing"

	"chaosctl/internal/linux/procs"
)

func TestSignalsStayInTheRun(t *testing.T) {
	inBothPlaces(t, "", func(h home, flag string) {
		bystander := h.shell("exec sleep 999")
		bystander.SysProcAttr.Setpgid = true
		if err := bystander.Start(); err != nil {
			h.Fatal(err)
		}
		defer bystander.Wait()
		defer bystander.Process.Kill()
		pid := bystander.Process.Pid
		script := fmt.Sprintf(`import os,signal,subprocess
os.kill(%d,15); os.killpg(%[1]d,9); signal.pidfd_send_signal(os.pidfd_open(%[1]d),1)
own=subprocess.Popen(['sleep','99']); own.kill(); own.wait()
os.system(%q)`, pid, careful)
		h.sweep(pass, flag+"--fault kill --point 2"+python(script), fmt.Sprintf("SIGTERM to process %d", pid), "SIGKILL to the process group", "SIGHUP")
		if process, ok := procs.Identify(pid); !ok || !process.Lives() {
			h.Error("the process outside the run has ended")
		}
	})
}
