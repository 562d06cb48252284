package runner

import (
	"bufio"
	"context"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/process/child"
	"chaosctl/cluster/sandbox"
	"chaosctl/runner/event"
)

const (
	versionProgram = "version-of"
	versionTimeout = 10 * time.Second
	maxVersion     = 100 // bytes
)

// AskVersion sets the version of the system, if its program prints one. The program ends with a child process, because it may be a script
// that ignores its arguments and starts a server.
func (p *Plan) AskVersion(ctx context.Context, executable string) {
	command := p.Service.VersionCommand
	if len(command) == 0 && p.Service.Program != "" {
		command = []string{p.Binary, "--version"}
	}
	if p.Version = ""; len(command) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, versionTimeout)
	defer cancel()
	o := child.Options{Executable: executable, Program: versionProgram, Sandboxed: !p.Place.SharesHost, Marked: p.Place.SharesHost}
	running, err := child.Start(ctx, o, command)
	if err != nil {
		return
	}
	_ = running.Events(func(e event.Event) { _ = json.Unmarshal(e.Step, &p.Version) }) // a campaign needs no version
}

// ServeVersion returns the child process of AskVersion.
func ServeVersion() cluster.Program {
	return child.Task(versionProgram, func(ctx context.Context, command []string, parent *child.Parent) error {
		cmd := exec.CommandContext(ctx, command[0], command[1:]...)
		cmd.Dir = os.TempDir() // the janitor of a marked child removes it
		if isSandboxed := os.Getpid() == 1; isSandboxed {
			if err := sandbox.Enter(); err != nil {
				return err
			}
			cmd.Dir = "/run" // it ends with the sandbox
		}
		output, err := cmd.StdoutPipe()
		if err != nil {
			return err
		}
		cmd.Stderr = cmd.Stdout
		if err := cmd.Start(); err != nil {
			return err
		}
		line, _ := bufio.NewReader(io.LimitReader(output, maxVersion)).ReadString('\n')
		go io.Copy(io.Discard, output) //nolint:errcheck // it only lets the program end
		defer time.AfterFunc(time.Second, func() { _ = cmd.Process.Kill() }).Stop()
		if err := cmd.Wait(); err != nil || !strings.ContainsAny(line, "0123456789") { // a usage error, or the log of a server
			return err
		}
		return parent.EmitStep(event.StepFinished, strings.Join(strings.Fields(strings.ToValidUTF8(line, "")), " "))
	})
}
