//go:build integration

package postgres_test

import (
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"chaosctl/server/internal/store/postgres"
	"chaosctl/server/internal/store/storetest"
	testserver "chaosctl/test/support/postgres"
)

// testEncoding stores a text in a database whose clients have another encoding by default.
func testEncoding(t *testing.T, server *testserver.Server) {
	databaseURL := server.NewDatabase(t, "encoding")
	testserver.Execute(t, databaseURL, "ALTER DATABASE encoding SET client_encoding = 'LATIN1'")
	s := open(t, databaseURL)
	defer s.Close()
	m := newMemory("é 日本 🙂")
	if _, err := storetest.Create(t.Context(), s, m); err != nil {
		t.Fatal(err)
	}
	size := 0
	queryRow(t, server.URL("encoding"), "SELECT octet_length(title) FROM memories", &size)
	if size != len(m.Title) {
		t.Errorf("the title has %d bytes, want %d", size, len(m.Title))
	}
}

func queryRow(t *testing.T, databaseURL, query string, value any) {
	t.Helper()
	conn, err := pgx.Connect(t.Context(), databaseURL)
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	if err := conn.QueryRow(t.Context(), query).Scan(value); err != nil {
		t.Fatalf("%s: %v", query, err)
	}
}

// testExtension opens an empty database with an extension that has views.
func testExtension(t *testing.T, databaseURL string) {
	testserver.Execute(t, databaseURL, "CREATE EXTENSION pg_stat_statements")
	open(t, databaseURL).Close()
}

// testTimeouts has a store wait for longer than the database allows: for a write, and for a lock of another client.
func testTimeouts(t *testing.T, databaseURL string) {
	const limit = 200 * time.Millisecond
	testserver.Execute(t, databaseURL, "ALTER DATABASE timeouts SET idle_session_timeout = '200ms'", "ALTER DATABASE timeouts SET statement_timeout = '200ms'")
	s := open(t, databaseURL)
	defer s.Close()
	const holder = "SELECT coalesce(max(pid), 0) FROM pg_locks WHERE locktype = 'advisory'"
	before, after := 0, 0
	queryRow(t, databaseURL, holder, &before)
	time.Sleep(2 * limit)
	queryRow(t, databaseURL, holder, &after)
	if before == 0 || after != before {
		t.Errorf("the server process %d had the lock of the store, now %d", before, after)
	}

	other, err := pgx.Connect(t.Context(), databaseURL)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close(t.Context())
	if _, err := other.Exec(t.Context(), "BEGIN; LOCK TABLE memories"); err != nil {
		t.Fatal(err)
	}
	created := make(chan error)
	go func() { created <- create(t.Context(), s, "a") }()
	time.Sleep(2 * limit)
	if _, err := other.Exec(t.Context(), "COMMIT"); err != nil {
		t.Error(err)
	}
	if err := <-created; err != nil {
		t.Error(err)
	}
}

// testURLSettings uses settings of libpq that are not parameters of the server.
func testURLSettings(t *testing.T, databaseURL string) {
	open(t, databaseURL+"&gssencmode=disable&keepalives=1&keepalives_idle=5&tcp_user_timeout=9&sslcompression=0&fallback_application_name=x").Close()
	for _, setting := range []string{"gssencmode=require", "requirepeer=x"} { // these would be less secure if they were ignored
		if s, err := postgres.Open(t.Context(), databaseURL+"&"+setting, postgres.Options{}); err == nil {
			s.Close()
			t.Errorf("%s was ignored", setting)
		}
	}
}
