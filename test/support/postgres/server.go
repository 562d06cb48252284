// Package postgres starts PostgreSQL servers for tests.
package postgres

import (
	"context"
	"fmt"
	"net/url"
	"os"
	"strconv"
	"testing"

	"github.com/jackc/pgx/v5"

	"chaosctl/cluster/systems/postgres"
	"chaosctl/test/support/freeport"
	"chaosctl/test/support/needs"
)

// Server is a PostgreSQL server on a port of 127.0.0.1 and on a Unix socket in its directory.
type Server struct {
	dir    string
	port   int
	server *postgres.Server // nil after Stop
}

// Start starts a server with an empty cluster. It ends with the test.
func Start(tb testing.TB) *Server {
	tb.Helper()
	needs.Namespaces(tb)
	dir, err := os.MkdirTemp("", "pg") // a short path, because it is part of a socket's address
	if err != nil {
		tb.Fatal(err)
	}
	s := &Server{dir: dir, port: freeport.New(tb)}
	tb.Cleanup(func() {
		s.Stop()
		if err := os.RemoveAll(dir); err != nil {
			tb.Error(err)
		}
	})
	if err := os.Chmod(dir, 0o755); err != nil { //nolint:gosec // others connect to the socket
		tb.Fatal(err)
	}
	if err := postgres.Create(tb.Context(), dir); err != nil {
		tb.Fatal(err)
	}
	s.Restart(tb)
	return s
}

// Restart starts the server again after Stop.
func (s *Server) Restart(tb testing.TB) {
	tb.Helper()
	server, err := postgres.Start(context.WithoutCancel(tb.Context()), s.dir, "port="+strconv.Itoa(s.port), "listen_addresses=127.0.0.1")
	if err != nil {
		tb.Fatal(err)
	}
	s.server = server
}

// Stop kills the server and all its processes.
func (s *Server) Stop() {
	if s.server != nil {
		s.server.Stop()
	}
	s.server = nil
}

// URL returns the address of a database.
func (s *Server) URL(database string) string {
	return fmt.Sprintf("postgres://postgres@127.0.0.1:%d/%s?sslmode=disable", s.port, database)
}

// SocketURL returns an address that also works in other network namespaces.
func (s *Server) SocketURL(database string) string {
	return fmt.Sprintf("postgres://postgres@/%s?host=%s&port=%d", database, url.QueryEscape(s.dir), s.port)
}

// NewDatabase creates an empty database and returns its URL.
func (s *Server) NewDatabase(tb testing.TB, name string) string {
	tb.Helper()
	Execute(tb, s.URL("postgres"), "CREATE DATABASE "+pgx.Identifier{name}.Sanitize())
	return s.URL(name)
}

// Execute runs SQL statements, each in a transaction of its own.
func Execute(tb testing.TB, databaseURL string, statements ...string) {
	tb.Helper()
	conn, err := pgx.Connect(tb.Context(), databaseURL)
	if err != nil {
		tb.Fatal(err)
	}
	defer func() { _ = conn.Close(tb.Context()) }()
	for _, statement := range statements {
		if _, err := conn.Exec(tb.Context(), statement); err != nil {
			tb.Fatalf("%s: %v", statement, err)
		}
	}
}
