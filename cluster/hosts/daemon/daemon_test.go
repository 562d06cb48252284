//go:build integration

package daemon_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/hosts/daemon"
	"chaosctl/internal/linux/hostcmd"
	"chaosctl/internal/linux/procs"
	"chaosctl/test/support/needs"
	"chaosctl/test/support/sshhosts"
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

func shell(script string, args ...any) *hostcmd.Command {
	return &hostcmd.Command{Args: []string{"sh", "-c", fmt.Sprintf(script, args...)}}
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
		"script with CRLF": {daemon.Service{PIDs: &hostcmd.Command{Args: []string{writeFile(t, "pids", "#!/bin/sh\r\n", 0)}}}, "has CRLF line ends"},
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

// TestRestoreBesideAWatcher has a source that also names an unrelated process while the node is down.
func TestRestoreBesideAWatcher(t *testing.T) {
	needs.Root(t)
	const listen = `/usr/bin/python3 -c 'import socket, time; s = socket.create_server(("%s", %d)); time.sleep(600)'`
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil || free.Close() != nil {
		t.Fatal(err)
	}
	port := free.Addr().(*net.TCPAddr).Port
	for name, serve := range map[string]string{
		"wrapper":   fmt.Sprintf(listen+"; exit", "127.0.0.1", port),
		"container": fmt.Sprintf("exec unshare --net "+listen, "", 80),
		"no port":   "exec sleep 601",
	} {
		list := writeFile(t, "pids", "", 0)
		command := *shell("echo $$ >>%s; %s", list, serve)
		service := daemon.Service{PIDs: shell("cat %s", list), Ports: []int{port}}
		if err := service.Revive(t.Context(), nil, command, start); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		sshhosts.Await(t, time.Minute, func() error {
			if service, err = service.Observe(t.Context(), start); err == nil && service.Record.HasPort() == (name == "no port") {
				return fmt.Errorf("%s has the record %+v", name, service.Record)
			}
			return err
		})
		watcher := sleeper(t)
		ending := slices.Collect(maps.Keys(procs.KillTrees(service.Record.Main.PID)))
		if err := os.WriteFile(list, fmt.Appendln(nil, watcher), 0o600); err != nil {
			t.Fatal(err)
		}
		differed, err := service.Restore(t.Context(), ending, command, start)
		found, _ := service.Find(t.Context(), start)
		if err != nil || !differed || len(found) == 0 || slices.Contains(procs.PIDsOf(found), watcher) {
			t.Errorf("%s: beside the watcher %d, the node has %v after %t, %v", name, watcher, found, differed, err)
		}
		procs.KillTrees(procs.PIDsOf(found)...)
		sshhosts.Await(t, time.Minute, func() error {
			if slices.ContainsFunc(found, procs.ID.Lives) {
				return cluster.ErrRunning
			}
			return nil
		})
	}
}

func TestRehearsalStaysOutOfAFrozenGroup(t *testing.T) {
	for file, state := range map[string]string{"freezer.state": "FROZEN\n", "cgroup.events": "populated 1\nfrozen 1\n"} {
		var service daemon.Service
		record := fmt.Appendf(nil, `{"control_groups": [{"mount": %q, "path": "/"}]}`, filepath.Dir(writeFile(t, file, state, 0)))
		if err := json.Unmarshal(record, &service.Record); err != nil {
			t.Fatal(err)
		}
		if err := service.Rehearse(t.Context(), *shell("true"), start); err == nil || !strings.Contains(err.Error(), "is frozen") {
			t.Errorf("%s: a process got %v, want a refusal", file, err)
		}
		service.Container = "db"
		if err := service.Rehearse(t.Context(), *shell("true"), start); err != nil {
			t.Errorf("%s: the command for a container needs its group: %v", file, err)
		}
	}
}
