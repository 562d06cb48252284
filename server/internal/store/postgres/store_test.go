//go:build integration

package postgres_test

import (
	"errors"
	"fmt"
	"hash/fnv"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/postgres"
	"chaosctl/server/internal/store/storetest"
	testserver "chaosctl/test/support/postgres"
)

// serverEnv passes the URL of the server to the processes that the crash test starts.
const serverEnv = "POSTGRES_TEST_SERVER"

func TestStore(t *testing.T) {
	if os.Getenv(serverEnv) == "" {
		t.Setenv(serverEnv, testserver.Start(t).URL("postgres"))
	}
	storetest.Run(t, func(tb testing.TB, dir string) store.Store { return open(tb, databaseFor(tb, dir)) })
}

// databaseFor returns the URL of the database that stands for a directory. It creates the database if needed.
func databaseFor(tb testing.TB, dir string) string {
	tb.Helper()
	hash := fnv.New64a()
	hash.Write([]byte(dir))
	name := fmt.Sprintf("store_%x", hash.Sum64())
	server := os.Getenv(serverEnv)
	conn, err := pgx.Connect(tb.Context(), server)
	if err != nil {
		tb.Fatal(err)
	}
	defer conn.Close(tb.Context())
	const exists = "42P04" // duplicate_database
	if _, err := conn.Exec(tb.Context(), "CREATE DATABASE "+name); err != nil {
		if reported, ok := errors.AsType[*pgconn.PgError](err); !ok || reported.Code != exists {
			tb.Fatal(err)
		}
	}
	return strings.Replace(server, "/postgres?", "/"+name+"?", 1)
}

// open opens a store that the caller closes.
func open(tb testing.TB, databaseURL string) *postgres.Store {
	tb.Helper()
	s, err := postgres.Open(tb.Context(), databaseURL, postgres.Options{})
	if err != nil {
		tb.Fatal(err)
	}
	return s
}
