package adapter

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"chaosctl/cluster/systems/database"
	"chaosctl/cluster/systems/postgres"
)

// setup creates the tables and removes databases that no node needs, so that less has to be copied.
const setup = `CREATE TABLE rows (namespace text, key text, value text NOT NULL, PRIMARY KEY (namespace, key));
CREATE TABLE lists (namespace text, key bigint, elements bigint[] NOT NULL, PRIMARY KEY (namespace, key));
UPDATE pg_database SET datistemplate = false;
DROP DATABASE template0;
DROP DATABASE template1;
`

// createTemplate creates the data of a node that has never run.
func createTemplate(dir, programs string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	ctx, data := context.Background(), filepath.Join(dir, "data")
	err := postgres.Run(ctx, dir, filepath.Join(programs, "initdb"), append(database.InitdbArgs(data), database.SmallSegments)...)
	if err != nil {
		return err
	}
	cmd, err := postgres.Command(ctx, dir, filepath.Join(programs, "postgres"), "--single", "-D", data, "-c", "fsync=off", "postgres")
	if err != nil {
		return err
	}
	cmd.Stdin = strings.NewReader(setup)
	if output, err := cmd.CombinedOutput(); err != nil || strings.Contains(string(output), "ERROR") {
		return fmt.Errorf("postgres --single: %w: %s", err, output)
	}
	// The members set everything on the command line. Other settings would cause warnings.
	if err := os.WriteFile(filepath.Join(data, "postgresql.conf"), nil, 0o600); err != nil {
		return err
	}
	access, err := os.OpenFile(filepath.Join(data, "pg_hba.conf"), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer access.Close()
	_, err = access.WriteString("host all all all trust\nhost replication all all trust\n")
	return err
}
