package postgres

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"chaosctl/cluster"
	"chaosctl/cluster/systems/database"
	"chaosctl/internal/linux/procs"
)

const (
	// startTimeout is how long a server may take until it answers.
	startTimeout = 30 * time.Second
	// readyInterval is the time between two checks whether it does.
	readyInterval = 10 * time.Millisecond
	// socketPort is part of the name of the socket. The server listens on no TCP port, unless a setting changes that.
	socketPort = "5432"
	// logLines is the number of last lines of the log that an error quotes.
	logLines = 20
)

// Server is a PostgreSQL server with a Unix socket in its folder. Its only user is postgres, who needs no password.
type Server struct {
	dir   string
	cmd   *exec.Cmd
	log   *cluster.Tail
	ended chan struct{}
}

// Create creates a cluster with the empty database postgres. The folder must exist, with a path of at most 80 bytes.
func Create(ctx context.Context, dir string) error {
	return Run(ctx, dir, "initdb", database.InitdbArgs(dataDir(dir))...)
}

// Start starts the server of a cluster and returns when it accepts connections. Settings such as "port=5432" replace the
// defaults. The server ends with ctx, Stop, or this process. Its data does not survive a crash of the host.
func Start(ctx context.Context, dir string, settings ...string) (*Server, error) {
	return StartWithLog(ctx, dir, io.Discard, settings...)
}

// StartWithLog is Start with a writer for the log of the server.
func StartWithLog(ctx context.Context, dir string, log io.Writer, settings ...string) (*Server, error) {
	if err := os.Remove(statusFile(dir)); err != nil && !errors.Is(err, fs.ErrNotExist) { // of a killed server
		return nil, err
	}
	args := []string{"-D", dataDir(dir)}
	defaults := append(database.PostgresMemory(), "port="+socketPort, "listen_addresses=", "unix_socket_directories="+dir, "fsync=off")
	for _, setting := range append(defaults, settings...) {
		args = append(args, "-c", setting)
	}
	cmd, err := Command(ctx, dir, "postgres", args...)
	if err != nil {
		return nil, err
	}
	Isolate(cmd)
	s := &Server{dir: dir, cmd: cmd, log: cluster.NewTail(logLines), ended: make(chan struct{})}
	cmd.Stdout = io.MultiWriter(s.log, log)
	cmd.Stderr = cmd.Stdout
	if err := procs.StartTied(cmd, s.ended); err != nil {
		return nil, fmt.Errorf("start PostgreSQL: %w", err)
	}
	if err := s.awaitReady(ctx); err != nil {
		s.Stop()
		return nil, fmt.Errorf("start PostgreSQL: %w: %s", err, strings.Join(s.log.Lines(), " | "))
	}
	return s, nil
}

// awaitReady reads the status file, as pg_ctl does.
func (s *Server) awaitReady(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, startTimeout, fmt.Errorf("not ready within %v", startTimeout))
	defer cancel()
	ticks := time.Tick(readyInterval)
	for {
		status, err := os.ReadFile(statusFile(s.dir))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		if lines := strings.Split(string(status), "\n"); len(lines) >= 8 && strings.TrimSpace(lines[7]) == "ready" {
			return nil
		}
		select {
		case <-ticks:
		case <-s.ended:
			return errors.New("it ended")
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// Stop kills the server and all its processes. It can be called again.
func (s *Server) Stop() {
	_ = s.cmd.Process.Kill() // fails only if the server has ended
	<-s.ended
}

// Ended is closed when the server has ended.
func (s *Server) Ended() <-chan struct{} { return s.ended }

// URL returns the address of a database. It is valid in all network namespaces.
func (s *Server) URL(database string) string {
	return fmt.Sprintf("postgres://postgres@/%s?host=%s&port=%s", database, url.QueryEscape(s.dir), socketPort)
}

func dataDir(dir string) string { return filepath.Join(dir, "data") }

func statusFile(dir string) string { return filepath.Join(dataDir(dir), "postmaster.pid") }
