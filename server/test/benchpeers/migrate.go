package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/jackc/pgx/v5"
	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"
)

// maxSlowRows is the number of rows that are copied one by one. The speed does not depend on their number.
const maxSlowRows = 5000

// migration is the report of copies between SQLite and PostgreSQL.
type migration struct {
	Rows       int      `json:"rows"`
	ToPostgres []copied `json:"to_postgres"` // by round
	ToSQLite   []copied `json:"to_sqlite"`
	PeakMiB    float64  `json:"peak_mib"` // memory of ai-memory migrate
}

// copied has rows per second.
type copied struct {
	Migrate float64 `json:"migrate"`
	Peer    float64 `json:"peer"` // pgloader, or row by row; 0 if it was not measured
}

// measureMigration copies memories with ai-memory migrate and with its peers, in turns.
func measureMigration(ctx context.Context, dir string, o options) (_ report, err error) {
	space, err := newWorkspace(dir, "migrate")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, space.close()) }()
	r := &migration{Rows: o.rows}
	source := filepath.Join(space.dir, "source.db")
	fmt.Fprintf(os.Stderr, "writing %d memories\n", o.rows)
	if err := importDocuments(ctx, o, source); err != nil {
		return nil, err
	}
	plain := filepath.Join(space.dir, "plain.db")
	if err := copyForPgloader(source, plain); err != nil {
		return nil, err
	}
	url, _, err := startPrimary(ctx, space)
	if err != nil {
		return nil, err
	}
	create := func(name string) (string, error) {
		return strings.Replace(url, "/postgres?", "/"+name+"?", 1), queryPostgres(ctx, url, "CREATE DATABASE "+name, nil)
	}
	for round := range o.rounds {
		var to, back copied
		database, err := create(fmt.Sprint("migrated", round))
		if err != nil {
			return nil, err
		}
		if to.Migrate, err = r.migrate(ctx, o, "sqlite://"+source, database); err != nil {
			return nil, err
		}
		loaded, err := create(fmt.Sprint("loaded", round))
		if err != nil {
			return nil, err
		}
		if to.Peer, err = runPgloader(ctx, space, plain, loaded, o.rows); err != nil {
			return nil, err
		}
		fmt.Fprintf(os.Stderr, "round %d of %d: to PostgreSQL: %.0f rows/s, pgloader %.0f\n", round+1, o.rounds, to.Migrate, to.Peer)
		copyOf := filepath.Join(space.dir, fmt.Sprintf("copy%d.db", round))
		if back.Migrate, err = r.migrate(ctx, o, database, "sqlite://"+copyOf); err != nil {
			return nil, err
		}
		if back.Peer, err = copyRowByRow(ctx, database, filepath.Join(space.dir, fmt.Sprintf("slow%d.db", round))); err != nil {
			return nil, err
		}
		r.ToPostgres, r.ToSQLite = append(r.ToPostgres, to), append(r.ToSQLite, back)
		fmt.Fprintf(os.Stderr, "round %d of %d: to SQLite: %.0f rows/s, row by row %.0f\n", round+1, o.rounds, back.Migrate, back.Peer)
	}
	return r, nil
}

// importDocuments stores documents in a new SQLite file.
func importDocuments(ctx context.Context, o options, path string) error {
	cmd := exec.CommandContext(ctx, o.server, "--db", path, "import")
	cmd.Stderr = os.Stderr
	input, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	generator := &documents{namespace: "migrated"}
	now := time.Now().UTC().Format(time.RFC3339Nano)
	_, err = io.WriteString(input, `{"links":[],"memories":[`)
	for i := 0; i < o.rows && err == nil; i++ {
		d := generator.next()
		text, _ := json.Marshal(map[string]any{
			"id": fmt.Sprintf("00000000-0000-4000-8000-%012d", i), "tier": "long", "namespace": d.namespace, "title": d.title, "content": d.content,
			"tags": []string{"a"}, "priority": 5, "confidence": 1.0, "source": "api", "access_count": 0, "created_at": now, "updated_at": now, "metadata": map[string]any{},
		})
		if i > 0 {
			text = append([]byte{','}, text...)
		}
		_, err = input.Write(text)
	}
	if err == nil {
		_, err = io.WriteString(input, "]}")
	}
	return errors.Join(err, input.Close(), cmd.Wait())
}

// migrate runs ai-memory migrate and returns the rows per second.
func (r *migration) migrate(ctx context.Context, o options, from, to string) (float64, error) {
	cmd := exec.CommandContext(ctx, o.server, "migrate", "--from", from, "--to", to)
	start := time.Now()
	if output, err := cmd.CombinedOutput(); err != nil {
		return 0, fmt.Errorf("migrate to %s: %w: %s", to, err, output)
	}
	took := time.Since(start).Seconds()
	if usage, ok := cmd.ProcessState.SysUsage().(*syscall.Rusage); ok {
		r.PeakMiB = max(r.PeakMiB, float64(usage.Maxrss)/1024)
	}
	return float64(o.rows) / took, nil
}

// pgloaderCommands has pgloader copy the table of memories, and create the indexes that the memory server has in PostgreSQL.
const pgloaderCommands = `
LOAD DATABASE FROM sqlite://%s INTO %s
WITH include no drop, create no tables, create no indexes, no foreign keys, reset no sequences
SET maintenance_work_mem TO '256MB'
INCLUDING ONLY TABLE NAMES LIKE 'memories'
BEFORE LOAD DO $$
CREATE TABLE memories (
	id text COLLATE "C", tier text, namespace text COLLATE "C", title text COLLATE "C", content text, tags text, priority bigint,
	confidence double precision, source text, access_count bigint, created_at text, updated_at text, last_accessed_at text,
	expires_at text, metadata text, rowid bigint, updated_ns bigint, expires_ns bigint, life bigint, details text,
	origin_epoch bigint, origin_seq bigint, seq bigint,
	words tsvector GENERATED ALWAYS AS (to_tsvector('simple', title || ' ' || content || ' ' || tags)) STORED
) $$
AFTER LOAD DO
$$ CREATE UNIQUE INDEX ON memories (title, namespace) $$,
$$ CREATE INDEX ON memories (id) $$,
$$ CREATE UNIQUE INDEX ON memories (seq) $$,
$$ CREATE UNIQUE INDEX ON memories (rowid) $$,
$$ CREATE INDEX ON memories (namespace, priority DESC, updated_ns DESC) $$,
$$ CREATE INDEX ON memories (priority DESC, updated_ns DESC, tier) $$,
$$ CREATE INDEX ON memories (updated_ns) $$,
$$ CREATE INDEX ON memories (expires_ns) WHERE expires_ns IS NOT NULL $$,
$$ CREATE INDEX ON memories USING gin (words) WHERE rowid %% 2 = 0 $$,
$$ CREATE INDEX ON memories USING gin (words) WHERE rowid %% 2 = 1 $$;
`

// copyForPgloader copies the memories to a file without 64-bit numbers, which pgloader cannot read.
func copyForPgloader(source, path string) error {
	conn, err := sqlite.OpenConn(path)
	if err != nil {
		return err
	}
	err = sqlitex.ExecuteScript(conn, fmt.Sprintf(`ATTACH '%s' AS source;
		CREATE TABLE memories AS SELECT * FROM source.memories;
		UPDATE memories SET origin_epoch = origin_epoch %% 1000000;`, source), nil)
	return errors.Join(err, conn.Close())
}

// runPgloader returns the rows per second of pgloader, or 0 if it is not installed.
func runPgloader(ctx context.Context, space *workspace, source, database string, rows int) (float64, error) {
	program, err := exec.LookPath("pgloader")
	if err != nil {
		fmt.Fprintln(os.Stderr, "pgloader is not installed: continuing without it")
		return 0, nil //nolint:nilerr // it is optional
	}
	commands := filepath.Join(space.dir, "load")
	if err := os.WriteFile(commands, fmt.Appendf(nil, pgloaderCommands, source, database), 0o600); err != nil {
		return 0, err
	}
	cmd := exec.CommandContext(ctx, program, "--root-dir", space.dir, commands)
	start := time.Now()
	output, err := cmd.CombinedOutput()
	took := time.Since(start).Seconds()
	if err != nil {
		return 0, fmt.Errorf("pgloader: %w: %s", err, output)
	}
	loaded := 0
	if err := queryPostgres(ctx, database, "SELECT count(*) FROM memories", &loaded); err != nil || loaded != rows {
		return 0, fmt.Errorf("pgloader copied %d of %d rows: %w\n%s", loaded, rows, err, output)
	}
	return float64(rows) / took, nil
}

// copyRowByRow reads memories from PostgreSQL and stores each in a transaction of its own, with a full-text index, as the first
// versions of ai-memory do. It returns the rows per second.
func copyRowByRow(ctx context.Context, database, path string) (_ float64, err error) {
	conn, err := sqlite.OpenConn(path)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	for _, setting := range []string{"PRAGMA journal_mode = WAL", "PRAGMA synchronous = FULL"} {
		if err := sqlitex.ExecuteTransient(conn, setting, nil); err != nil {
			return 0, err
		}
	}
	if err := sqlitex.ExecuteScript(conn, slowSchema, nil); err != nil {
		return 0, err
	}
	from, err := pgx.Connect(ctx, database)
	if err != nil {
		return 0, err
	}
	defer func() { _ = from.Close(ctx) }()
	columns := "id, tier, namespace, title, content, array_to_json(tags)::text, priority, confidence, source, access_count, created_at, updated_at, metadata"
	rows, err := from.Query(ctx, fmt.Sprintf("SELECT %s FROM memories LIMIT %d", columns, maxSlowRows))
	if err != nil {
		return 0, err
	}
	insert := "INSERT INTO memories VALUES (?" + strings.Repeat(", ?", strings.Count(columns, ",")) + ")"
	copied, start := 0, time.Now()
	for rows.Next() {
		values, err := rows.Values()
		if err == nil {
			err = sqlitex.Execute(conn, insert, &sqlitex.ExecOptions{Args: values})
		}
		if err != nil {
			return 0, err
		}
		copied++
	}
	return float64(copied) / time.Since(start).Seconds(), rows.Err()
}

const slowSchema = `
CREATE TABLE memories (id TEXT PRIMARY KEY, tier TEXT, namespace TEXT, title TEXT, content TEXT, tags TEXT, priority INTEGER,
	confidence REAL, source TEXT, access_count INTEGER, created_at TEXT, updated_at TEXT, metadata TEXT);
CREATE UNIQUE INDEX memories_title ON memories (title, namespace);
CREATE INDEX memories_tier ON memories (tier);
CREATE INDEX memories_namespace ON memories (namespace);
CREATE INDEX memories_priority ON memories (priority DESC);
CREATE VIRTUAL TABLE words USING fts5 (title, content, tags, content = 'memories', content_rowid = 'rowid');
CREATE TRIGGER added AFTER INSERT ON memories BEGIN
	INSERT INTO words (rowid, title, content, tags) VALUES (new.rowid, new.title, new.content, new.tags);
END;
`

func (r *migration) print(w io.Writer) error {
	table := func(name, peer string, rounds []copied) string {
		var migrated, others, ratios []float64
		for _, c := range rounds {
			migrated, others = append(migrated, c.Migrate), append(others, c.Peer)
			if c.Peer > 0 {
				ratios = append(ratios, c.Migrate/c.Peer)
			}
		}
		if len(ratios) == 0 {
			return fmt.Sprintf("%s: %.0f rows/s; %s: not measured\n", name, median(migrated), peer)
		}
		return fmt.Sprintf("%s: %.0f rows/s; %s: %.0f rows/s; ratio: %.1f (rounds: %.1f)\n", name, median(migrated), peer, median(others), median(ratios), ratios)
	}
	_, err := fmt.Fprintf(w, "%d memories, medians of %d rounds\n%s%sPeak memory of ai-memory migrate: %.0f MiB\n", r.Rows, len(r.ToPostgres),
		table("SQLite to PostgreSQL", "pgloader with the same indexes", r.ToPostgres), table("PostgreSQL to SQLite", "row by row", r.ToSQLite), r.PeakMiB)
	return err
}
