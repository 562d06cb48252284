// Package stores starts Redis and MongoDB for tests.
package stores

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/feed"
	"chaosctl/test/support/freeport"
)

// Server listens on a port of 127.0.0.1, and ends with its test. Its role is "store".
type Server struct {
	feed.Server
	dir     string
	command []string
	process *exec.Cmd
}

// Redis starts an empty server that syncs each write.
func Redis(tb testing.TB, flags ...string) *Server {
	tb.Helper()
	return start(tb, append([]string{"redis-server", "--bind", "127.0.0.1", "--appendonly", "yes", "--appendfsync", "always"}, flags...))
}

// MongoDB starts an empty server.
func MongoDB(tb testing.TB, flags ...string) *Server {
	tb.Helper()
	command := []string{"mongod", "--bind_ip=127.0.0.1", "--dbpath=.", "--nounixsocket", "--wiredTigerCacheSizeGB=0.25"}
	return start(tb, append(command, flags...))
}

func start(tb testing.TB, command []string) *Server {
	tb.Helper()
	port := freeport.New(tb)
	s := &Server{
		Server:  feed.Server{Role: "store", Address: fmt.Sprint("127.0.0.1:", port), Dial: new(net.Dialer).DialContext},
		dir:     tb.TempDir(),
		command: append(command, "--port", strconv.Itoa(port)),
	}
	tb.Cleanup(s.Kill)
	s.Restart(tb)
	return s
}

// Restart kills the server if it runs, starts it on the same data, and waits for its port.
func (s *Server) Restart(tb testing.TB) {
	tb.Helper()
	s.Kill()
	process := exec.Command(s.command[0], s.command[1:]...)
	process.Dir = s.dir
	process.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := process.Start(); err != nil {
		tb.Fatalf("%v: make test-integration installs it", err)
	}
	s.process = process
	Await(tb, func(ctx context.Context) error { return cluster.CheckListening(ctx, s.Address) })
}

// Kill ends the server.
func (s *Server) Kill() {
	if s.process != nil {
		_ = s.process.Process.Kill()
		_ = s.process.Wait()
	}
	s.process = nil
}

// Await repeats a check until it succeeds.
func Await(tb testing.TB, check func(context.Context) error) {
	tb.Helper()
	ctx, cancel := context.WithTimeout(tb.Context(), 2*time.Minute)
	defer cancel()
	if err := cluster.Await(ctx, 10*time.Millisecond, check); err != nil {
		tb.Fatal(err)
	}
}

// WantChanges takes the changes of a source, and compares them with lines such as `orders [_id] {"_id":1} -> none`. It returns the changes.
func WantChanges(tb testing.TB, source feed.Source, want ...string) []feed.Change {
	tb.Helper()
	changes, err := source.Take(tb.Context())
	if err != nil {
		tb.Fatal(err)
	}
	var got []string
	for _, c := range changes {
		got = append(got, fmt.Sprintf("%s %v %s -> %s", c.Table, c.Key, cmp.Or(string(c.Old), "none"), cmp.Or(string(c.New), "none")))
	}
	if !slices.Equal(got, want) {
		tb.Errorf("got the changes:\n%s\nwant:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return changes
}
