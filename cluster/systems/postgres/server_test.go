//go:build integration

package postgres_test

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"go.uber.org/goleak"

	"chaosctl/cluster/systems/postgres"
	"chaosctl/test/support/needs"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// newCluster returns the folder of a new cluster. Its path is short, because it is part of a socket's address.
func newCluster(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "pg")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	if err := postgres.Create(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	return dir
}

func connect(ctx context.Context, s *postgres.Server) error {
	conn, err := pgx.Connect(ctx, s.URL("postgres"))
	if err != nil {
		return err
	}
	return conn.Close(ctx)
}

func TestServer(t *testing.T) {
	t.Parallel()
	needs.Namespaces(t)
	dir := newCluster(t)
	for range 2 { // the second server finds the files of a killed one
		s, err := postgres.Start(t.Context(), dir)
		if err != nil {
			t.Fatal(err)
		}
		if err := connect(t.Context(), s); err != nil {
			t.Error(err)
		}
		s.Stop()
		if err := connect(t.Context(), s); err == nil {
			t.Error("the server answers after Stop")
		}
	}
}

func TestStartExplainsAFailure(t *testing.T) {
	t.Parallel()
	needs.Namespaces(t)
	if _, err := postgres.Start(t.Context(), newCluster(t), "no_such_setting=1"); err == nil || !strings.Contains(err.Error(), "no_such_setting") {
		t.Errorf("error %v, want one that names the setting", err)
	}
}
