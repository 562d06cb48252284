package main

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"chaosctl/cluster/systems/postgres"
)

// postgresSchema has the columns and indexes that clients of the memory server query by.
const postgresSchema = `
CREATE TABLE memories (
	id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
	namespace text NOT NULL,
	title text NOT NULL,
	content text NOT NULL,
	tier text NOT NULL DEFAULT 'mid',
	priority integer NOT NULL DEFAULT 5,
	updated_at timestamptz NOT NULL DEFAULT now(),
	UNIQUE (title, namespace)
);
CREATE INDEX ON memories (tier, priority DESC, updated_at DESC);
CREATE INDEX ON memories (namespace, priority DESC, updated_at DESC);
CREATE INDEX ON memories (updated_at);
CREATE INDEX ON memories USING gin (to_tsvector('english', title || ' ' || content));`

const postgresUpsert = `
INSERT INTO memories (namespace, title, content) VALUES ($1, $2, $3)
ON CONFLICT (title, namespace) DO UPDATE SET content = excluded.content, updated_at = now()`

// startPostgres starts a primary and a number of standbys with default settings. With standbys, a commit waits
// until one of them has synced it, by quorum-based synchronous replication:
// https://www.postgresql.org/docs/current/warm-standby.html#SYNCHRONOUS-REPLICATION-MULTIPLE-STANDBYS
func startPostgres(ctx context.Context, space *workspace, standbys int) (dialer, error) {
	var names []string
	for i := range standbys {
		names = append(names, fmt.Sprint("standby", i+1))
	}
	var settings []string
	if standbys > 0 {
		settings = []string{"-c", fmt.Sprintf("synchronous_standby_names=ANY 1 (%s)", strings.Join(names, ", "))}
	}
	url, primary, err := startPrimary(ctx, space, settings...)
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		dir, err := space.mkdir(name)
		if err != nil {
			return nil, err
		}
		if err := postgres.Run(ctx, dir, "pg_basebackup", "--pgdata", dir, "--checkpoint", "fast",
			"--write-recovery-conf", "--dbname", url+"&application_name="+name); err != nil {
			return nil, err
		}
		if _, err := startPostgresNode(ctx, space, dir, space.freePort()); err != nil {
			return nil, err
		}
	}
	err = primary.waitUntilReady(ctx, func() error {
		var streaming int
		err := queryPostgres(ctx, url, "SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming'", &streaming)
		if err == nil && streaming < standbys {
			err = fmt.Errorf("%d of %d standbys are connected", streaming, standbys)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return func(ctx context.Context) (writer, error) {
		conn, err := pgx.Connect(ctx, url)
		return postgresClient{conn}, err
	}, queryPostgres(ctx, url, postgresSchema, nil)
}

// startPrimary starts a server with an empty database and returns the URL of that.
func startPrimary(ctx context.Context, space *workspace, settings ...string) (url string, p *process, err error) {
	port := space.freePort()
	url = fmt.Sprintf("postgres://postgres@%s/postgres?sslmode=disable", loopback(port))
	dir, err := space.mkdir("primary")
	if err != nil {
		return "", nil, err
	}
	if err := postgres.Run(ctx, dir, "initdb", "--pgdata", dir, "--username", "postgres", "--auth", "trust",
		"--encoding", "UTF8", "--no-locale"); err != nil {
		return "", nil, err
	}
	if p, err = startPostgresNode(ctx, space, dir, port, settings...); err != nil {
		return "", nil, err
	}
	err = p.waitUntilReady(ctx, func() error { return queryPostgres(ctx, url, "SELECT 1", nil) })
	return url, p, err
}

func startPostgresNode(ctx context.Context, space *workspace, dir string, port int, settings ...string) (*process, error) {
	cmd, err := postgres.Command(ctx, dir, "postgres", append([]string{"-D", dir, "-p", strconv.Itoa(port),
		"-c", "listen_addresses=127.0.0.1", "-c", "unix_socket_directories=", "-c", "dynamic_shared_memory_type=sysv"}, settings...)...)
	if err != nil {
		return nil, err
	}
	postgres.Isolate(cmd)
	return space.start(cmd)
}

// queryPostgres runs a statement over a connection of its own. It stores the first value of the result in
// answer, unless that is nil.
func queryPostgres(ctx context.Context, url, query string, answer any) error {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(ctx) }() // nothing is lost
	if answer != nil {
		return conn.QueryRow(ctx, query).Scan(answer)
	}
	_, err = conn.Exec(ctx, query)
	return err
}

type postgresClient struct{ conn *pgx.Conn }

func (c postgresClient) write(ctx context.Context, d document) error {
	_, err := c.conn.Exec(ctx, postgresUpsert, d.namespace, d.title, d.content)
	return err
}

func (c postgresClient) Close() error { return c.conn.Close(context.Background()) }
