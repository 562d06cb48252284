package daemon_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/internal/sys/daemon"
	"chaosctl/internal/sys/procs"
)

var start = (*exec.Cmd).Start

func sleeper(t *testing.T) int {
	t.Helper()
	cmd := exec.Command("sleep", "600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = cmd.Process.Kill(), cmd.Wait() })
	return cmd.Process.Pid
}

func writeFile(t *testing.T, name, text string, age time.Duration) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.Chtimes(path, time.Time{}, time.Now().Add(-age)); err != nil {
		t.Fatal(err)
	}
	return path
}

func shell(script string, args ...any) *procs.Command {
	return &procs.Command{Args: []string{"sh", "-c", fmt.Sprintf(script, args...)}}
}

func TestFind(t *testing.T) {
	pid := sleeper(t)
	systemctl := writeFile(t, "systemctl", fmt.Sprintf("#!/bin/sh\n[ $3 = up ] && echo MainPID=%d || echo MainPID=0\n", pid), 0)
	t.Setenv("PATH", filepath.Dir(systemctl)+":"+os.Getenv("PATH"))
	for name, test := range map[string]struct {
		service daemon.Service
		problem string
	}{
		"pid file":         {daemon.Service{PIDFile: writeFile(t, "pid", fmt.Sprintf("%d\n/data\n5432\n", pid), 0)}, ""},
		"BOM and CRLF":     {daemon.Service{PIDFile: writeFile(t, "pid", fmt.Sprintf("\ufeff%d\r\n", pid), 0)}, ""},
		"script with CRLF": {daemon.Service{PIDs: &procs.Command{Args: []string{writeFile(t, "pids", "#!/bin/sh\r\n", 0)}}}, "has CRLF line ends"},
		"stale pid file":   {daemon.Service{PIDFile: writeFile(t, "pid", fmt.Sprint(pid), time.Hour)}, "it is stale"},
		"missing file":     {daemon.Service{PIDFile: "/no/such.pid"}, "no such file"},
		"process group":    {daemon.Service{PIDFile: writeFile(t, "pid", "-1", 0)}, "is no process id"},
		"own ancestors":    {daemon.Service{PIDs: shell("echo 1 %d %d", os.Getppid(), os.Getpid())}, "names no running process"},
		"command":          {daemon.Service{PIDs: shell("echo %d", pid)}, ""},
		"nothing found":    {daemon.Service{PIDs: shell("exit 1")}, "names no running process"},
		"failing command":  {daemon.Service{PIDs: shell("echo denied >&2; exit 2")}, "exit status 2: denied"},
		"unit":             {daemon.Service{Unit: "up"}, ""},
		"inactive unit":    {daemon.Service{Unit: "down"}, "the unit down names no running process"},
	} {
		ids, err := test.service.Find(t.Context(), start)
		if test.problem == "" && (len(ids) != 1 || ids[0].PID != pid) || test.problem != "" && (err == nil || !strings.Contains(err.Error(), test.problem)) {
			t.Errorf("%s: found %v with the error %v, want process %d or %q", name, ids, err, pid, test.problem)
		}
	}
}

func TestRevive(t *testing.T) {
	for name, test := range map[string]struct {
		script            string
		isEnding, isOther bool
		problem           string
	}{
		"it runs":          {"exit 1", false, false, ""},
		"in background":    {"sleep 600 & echo $! >%s", true, true, ""},
		"in foreground":    {"echo $$ >%s; exec sleep 600", true, true, ""},
		"with a bad start": {"echo cannot write %s; exit 3", true, false, "exit status 3: cannot write"},
	} {
		pid := sleeper(t)
		service := daemon.Service{PIDFile: writeFile(t, "pid", fmt.Sprint(pid), 0)}
		var ending []procs.ID
		if test.isEnding { // it still runs, which must not count
			ending = procs.Trees([]int{pid})
			time.AfterFunc(50*time.Millisecond, func() { _ = ending[0].Signal(syscall.SIGTERM) })
		}
		err := service.Revive(t.Context(), ending, *shell(test.script, service.PIDFile), start)
		found, _ := service.Find(t.Context(), start)
		if (err == nil) != (test.problem == "") || err != nil && !strings.Contains(err.Error(), test.problem) {
			t.Errorf("%s: error %v, want %q", name, err, test.problem)
		}
		if isOther := len(found) == 1 && found[0].PID != pid; isOther != test.isOther {
			t.Errorf("%s: process %d was followed by %v", name, pid, found)
		}
		for _, id := range found {
			_ = id.Signal(syscall.SIGKILL)
		}
	}
}
