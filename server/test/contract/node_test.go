//go:build integration

package contract

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/test/support/freeport"
)

// node is a database and a server process on it. A restarted node keeps its database and port.
type node struct {
	db         string
	port       int
	serveFlags []string
	env        []string

	process *exec.Cmd
	exited  chan struct{}
}

func newNode(t testing.TB, serveFlags ...string) *node {
	t.Helper()
	return newNodeAt(t, filepath.Join(t.TempDir(), "memory.db"), serveFlags...)
}

// newNodeAt returns a node that uses an existing database file.
func newNodeAt(t testing.TB, db string, serveFlags ...string) *node {
	t.Helper()
	return &node{db: db, port: freeport.New(t), serveFlags: serveFlags}
}

func startNode(t testing.TB, serveFlags ...string) *node {
	t.Helper()
	n := newNode(t, serveFlags...)
	n.start(t)
	return n
}

// startCluster starts nodes that replicate to each other.
func startCluster(t testing.TB, size int, serveFlags ...string) []*node {
	t.Helper()
	nodes := make([]*node, size)
	for i := range nodes {
		nodes[i] = newNode(t)
	}
	for i, n := range nodes {
		var peers []string
		for j, other := range nodes {
			if i != j {
				peers = append(peers, other.url())
			}
		}
		n.serveFlags = append([]string{"--quorum-peers", strings.Join(peers, ",")}, serveFlags...)
		n.start(t)
	}
	return nodes
}

func (n *node) url() string { return fmt.Sprintf("http://127.0.0.1:%d", n.port) }

// command returns an ai-memory command on the node's database. HOME is the folder of the database, so the
// configuration of the user who runs the tests has no effect.
func (n *node) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, binary, append([]string{"--db", n.db}, args...)...)
	cmd.Env = append(os.Environ(), "HOME="+filepath.Dir(n.db), "NO_COLOR=1")
	cmd.Env = append(cmd.Env, n.env...)
	return cmd
}

// run runs a command on the node's database.
func (n *node) run(t *testing.T, args ...string) (exitCode int, stderr string) {
	t.Helper()
	exitCode, _, stderr = runCommand(t, n.command(t.Context(), args...))
	return exitCode, stderr
}

// runJSON runs a command on the node's database and returns the object that it prints.
func (n *node) runJSON(t *testing.T, args ...string) map[string]any {
	t.Helper()
	return runJSONCommand(t, n.command(t.Context(), append([]string{"--json"}, args...)...))
}

// start starts the server and waits until it listens. The end of the test kills it.
func (n *node) start(t testing.TB) {
	t.Helper()
	args := append([]string{"serve", "--host", "127.0.0.1", "--port", strconv.Itoa(n.port)}, n.serveFlags...)
	process := n.command(context.Background(), args...)
	stdout, err := process.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	var stderr bytes.Buffer
	process.Stderr = &stderr
	if err := process.Start(); err != nil {
		t.Fatal(err)
	}
	ready, exited := make(chan struct{}), make(chan struct{})
	n.process, n.exited = process, exited
	go func() {
		defer close(exited)
		isReady := false
		for lines := bufio.NewScanner(stdout); lines.Scan(); {
			if !isReady && strings.Contains(lines.Text(), "listening on") {
				isReady = true
				close(ready)
			}
		}
		_ = process.Wait() // callers read the exit code from ProcessState
	}()
	t.Cleanup(n.kill)
	select {
	case <-ready:
	case <-exited:
		t.Fatalf("the server exited at start: %v\n%s", process.ProcessState, stderr.String())
	case <-time.After(time.Minute):
		t.Fatal("the server is not ready after a minute")
	}
}

func (n *node) kill() {
	if n.process != nil {
		_ = n.process.Process.Kill() // fails if the process has exited
		<-n.exited
	}
}

func (n *node) signal(t testing.TB, sig syscall.Signal) {
	t.Helper()
	if err := n.process.Process.Signal(sig); err != nil {
		t.Fatal(err)
	}
	if sig != syscall.SIGSTOP {
		return
	}
	// The other threads of the server keep running until one of them has taken the signal.
	err := error(unix.EINTR)
	for errors.Is(err, unix.EINTR) {
		err = unix.Waitid(unix.P_PID, n.process.Process.Pid, new(unix.Siginfo), unix.WSTOPPED|unix.WEXITED|unix.WNOWAIT, nil)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// interrupt stops the server with SIGINT and returns its exit code.
func (n *node) interrupt(t testing.TB) int {
	t.Helper()
	n.signal(t, syscall.SIGINT)
	select {
	case <-n.exited:
	case <-time.After(time.Minute):
		t.Fatal("the server still runs a minute after SIGINT")
	}
	return n.process.ProcessState.ExitCode()
}

// readNamespace returns the content of each memory in a namespace by title.
func (n *node) readNamespace(t *testing.T, namespace string) map[string]string {
	t.Helper()
	const pageSize = 200
	contents := map[string]string{}
	for offset := 0; ; offset += pageSize {
		path := fmt.Sprintf("/api/v1/memories?namespace=%s&limit=%d&offset=%d", namespace, pageSize, offset)
		rows := rowsOf(n.get(t, path).object(t))
		for _, row := range rows {
			m := row.(map[string]any)
			contents[m["title"].(string)] = m["content"].(string)
		}
		if len(rows) < pageSize {
			return contents
		}
	}
}

// serveAndRead starts a server on a database and returns the contents of a namespace by title.
func serveAndRead(t *testing.T, db, namespace string) map[string]string {
	t.Helper()
	n := newNodeAt(t, db)
	n.start(t)
	defer n.interrupt(t)
	if health := n.get(t, "/api/v1/health"); health.status != http.StatusOK {
		t.Fatalf("health of %s: %d %s", db, health.status, health.body)
	}
	return n.readNamespace(t, namespace)
}

// waitFor waits until a condition is true.
func waitFor(t testing.TB, timeout time.Duration, description string, condition func() bool) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), timeout)
	defer cancel()
	for !condition() {
		select {
		case <-ctx.Done():
			t.Fatalf("timeout after %v: %s", timeout, description)
		case <-time.After(10 * time.Millisecond):
		}
	}
}
