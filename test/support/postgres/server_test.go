//go:build integration

package postgres_test

import (
	"testing"

	"github.com/jackc/pgx/v5"

	"chaosctl/test/support/postgres"
)

func TestServer(t *testing.T) {
	t.Parallel()
	s := postgres.Start(t)
	s.NewDatabase(t, "one")
	s.Stop()
	if _, err := pgx.Connect(t.Context(), s.URL("one")); err == nil {
		t.Error("the server answers after Stop")
	}
	s.Restart(t)
	for _, url := range []string{s.URL("one"), s.SocketURL("one")} {
		conn, err := pgx.Connect(t.Context(), url)
		if err != nil {
			t.Fatal(err)
		}
		if err := conn.Close(t.Context()); err != nil {
			t.Error(err)
		}
	}
}
