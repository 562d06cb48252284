//go:build integration

package contract

import (
	"bufio"
	"bytes"
	"io"
	"os/exec"
	"testing"
	"time"
)

const (
	initializeRequest = `{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"2025-06-18","clientInfo":{"name":"My Client!"}}}`
	pingRequest       = `{"jsonrpc":"2.0","id":"ping","method":"ping"}`
	pingResponse      = `{"id":"ping","jsonrpc":"2.0","result":{}}`
)

// mcpProcess is an MCP server on standard input and output.
type mcpProcess struct {
	cmd       *exec.Cmd
	stdin     io.WriteCloser
	responses chan string
	stderr    bytes.Buffer
	probes    int // sent by playMCPLine
}

func startMCP(t *testing.T, cmd *exec.Cmd) *mcpProcess {
	t.Helper()
	p := &mcpProcess{cmd: cmd, responses: make(chan string, 16)}
	cmd.Stderr = &p.stderr
	stdin, err := cmd.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	p.stdin = stdin
	go func() {
		defer close(p.responses)
		lines := bufio.NewScanner(stdout)
		lines.Buffer(nil, 16<<20)
		for lines.Scan() {
			p.responses <- lines.Text()
		}
	}()
	t.Cleanup(func() {
		if cmd.ProcessState == nil {
			_ = cmd.Process.Kill()
			p.close(t)
		}
	})
	return p
}

// request sends a line and returns the next response.
func (p *mcpProcess) request(t *testing.T, line string) string {
	t.Helper()
	if _, err := io.WriteString(p.stdin, line+"\n"); err != nil {
		t.Fatalf("%v\n%s", err, p.stderr.String())
	}
	select {
	case response, ok := <-p.responses:
		if !ok {
			t.Fatal("the MCP server has exited")
		}
		return response
	case <-time.After(time.Minute):
		t.Fatalf("no response to %s within a minute", line)
	}
	return ""
}

// close closes the input, waits for the process and returns its exit code.
func (p *mcpProcess) close(t *testing.T) int {
	t.Helper()
	_ = p.stdin.Close()
	for response := range p.responses {
		t.Errorf("response without a request: %s", response)
	}
	_ = p.cmd.Wait()
	return p.cmd.ProcessState.ExitCode()
}
