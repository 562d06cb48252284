package container

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster"
	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/files/nodepath"
)

const (
	programName  = "run-container"
	stateFolder  = "/run/containers"
	taskVariable = "CHAOSCTL_CONTAINER" // unlike arguments, it is hidden from other users
	// assertionsVariable names a file of the host, to which the container must be able to write.
	assertionsVariable = "ANTITHESIS_SDK_LOCAL_OUTPUT"
	assertionsFile     = "/dev/assertions.jsonl" // in the container; elsewhere, its mount point would be on the node's disk
)

// Mode says how a Task runs.
type Mode int

// The modes of a task.
const (
	Node Mode = iota // the container outlives the command: see lifecycle.HandoverVariable
	Once             // the command ends with the container
	Step             // Args run in the container of the node, or else in a new one on its disk
	// Outer is like Step, but with the process ids of the sandbox. Only from there can PID 1 of a container be stopped or killed.
	Outer
	Probe // Args run in the container of the node, or fail
)

// Task is a container, or a command in one.
type Task struct {
	Spec
	Mode  Mode
	Args  []string // replace the entry point and its arguments
	Image string   `json:"-"` // the folder of an unpacked image
	Disk  string   // the folder of the node

	Cgroups Cgroups // from Limits.Enforce
}

// OwnDir returns the folder on the disk of a node that its container sees under the same path. Servers may expect it to be empty.
func OwnDir(disk string) string { return filepath.Join(disk, nodepath.MountPrefix+"dir") }

// Command returns the command of the task. Variables that are added to its environment reach the container. The image is an
// argument, so that an upgrade can replace it like a program.
func (t Task) Command() *exec.Cmd {
	text, err := json.Marshal(t)
	cmd := cluster.Self(programName, t.Image)
	cmd.Env, cmd.Err = []string{"PATH=" + os.Getenv("PATH"), taskVariable + "=" + string(text)}, err
	if t.Mode == Node {
		cmd.Env = append(cmd.Env, lifecycle.HandoverVariable+"="+t.state(""))
	}
	if isOff := assertionsVariable + "="; slices.Contains(t.Env, isOff) {
		cmd.Env = append(cmd.Env, isOff)
	}
	return cmd
}

// IsTask reports whether a command is that of a Task, even after another program has wrapped it.
func IsTask(cmd *exec.Cmd) bool {
	return slices.ContainsFunc(cmd.Env, func(entry string) bool { return strings.HasPrefix(entry, taskVariable+"=") })
}

// state returns a path for the newest container of a node. /run ends with the sandbox.
func (t Task) state(name string) string {
	return filepath.Join(stateFolder, shortHash(t.Disk), name)
}

func (t Task) runningPID() (pid int, ok bool) {
	text, _ := os.ReadFile(t.state(lifecycle.RunningFile))
	pid, err := strconv.Atoi(strings.TrimSpace(string(text)))
	return pid, err == nil
}

var errNotRunning = errors.New("the container does not run")

// Program returns the program of Task.Command.
func Program() cluster.Program {
	return cluster.Program{Name: programName, Main: func(_ context.Context, args []string, _ io.Reader, _ io.Writer) error {
		var t Task
		if _, err := os.Stat("/run/host-proc"); err != nil || len(args) != 1 || json.Unmarshal([]byte(os.Getenv(taskVariable)), &t) != nil {
			return errors.New("images run only in the sandbox of chaosctl")
		}
		runtime.LockOSThread() // namespaces and capabilities belong to a thread
		switch args[0] {
		case firstArgument:
			return fmt.Errorf("start the container: %w", becomeFirst())
		case initArgument:
			return fmt.Errorf("start the container: %w", runInit())
		}
		t.Image = args[0]
		t.Env = append(t.Env, slices.DeleteFunc(os.Environ(), func(entry string) bool {
			name, _, _ := strings.Cut(entry, "=")
			return name == "PATH" || name == taskVariable || name == authorityVariable || name == lifecycle.HandoverVariable
		})...)
		if os.Getenv(assertionsVariable) != "" {
			t.Env = append(t.Env, assertionsVariable+"="+assertionsFile)
		}
		if err := closeInherited(); err != nil {
			return fmt.Errorf("close inherited files: %w", err)
		}
		switch pid, isRunning := t.runningPID(); {
		case isRunning && t.Mode >= Step:
			return fmt.Errorf("enter the container: %w", t.enter(pid))
		case t.Mode == Probe:
			return errNotRunning
		}
		if err := t.start(); err != nil {
			if isHostFailure(err) {
				t.recordHostFailure(err)
			}
			return fmt.Errorf("start the container: %w", err)
		}
		return nil
	}}
}

func readJSON(path string, value any) error {
	text, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	return json.Unmarshal(text, value)
}

func writeJSON(path string, value any) error {
	text, err := json.Marshal(value)
	if err != nil {
		return err
	}
	return os.WriteFile(path, text, 0o600)
}
