package postgres

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"iter"
	"runtime"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"chaosctl/server/internal/replication"
)

// ErrExists means that a database has tables already.
var ErrExists = errors.New("the database has tables already")

// ErrNoPrivilege means that the user may not create the schema that Create needs. Open may work.
var ErrNoPrivilege = errors.New("the user may not create schemas: GRANT CREATE ON DATABASE allows it")

// unfinishedSchema has the tables until they are complete. Each schema of a database has its own, because each has its own lock.
type unfinishedSchema string

const selectSchemas = `SELECT current_schema(), 'ai_memory_migration_' || md5(current_schema()),
	has_database_privilege(current_database(), 'CREATE')`

func (s unfinishedSchema) drop() string { return "DROP SCHEMA IF EXISTS " + string(s) + " CASCADE;" }

// use returns the settings for filling the tables. Only the last commit must wait for the disk. Each index has a processor, so more
// workers would slow down the others.
func (s unfinishedSchema) use() string {
	return "SET search_path = " + string(s) + "; SET maintenance_work_mem = '256MB'; SET synchronous_commit = off; SET max_parallel_maintenance_workers = 0;"
}

// Create fills a new database with the items of another one. It is several times faster than writing them to an open store,
// because it uses COPY and creates the indexes at the end. The tables appear at once, when they are complete. Create returns
// ErrExists if the database has tables, or ErrNoPrivilege. Then it has read no items.
func Create(ctx context.Context, databaseURL string, items iter.Seq2[[]replication.Change, error]) error {
	err := create(ctx, databaseURL, items)
	if err != nil && !errors.Is(err, ErrExists) && !errors.Is(err, ErrNoPrivilege) {
		return fmt.Errorf("creating the database %s: %w", Redact(databaseURL), explain(err))
	}
	return err
}

func create(ctx context.Context, databaseURL string, items iter.Seq2[[]replication.Change, error]) (err error) {
	config, err := parseURL(databaseURL)
	if err != nil {
		return err
	}
	conn, err := connectWriter(ctx, config.ConnConfig)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, closeConn(conn)) }()
	if version, err := schemaVersion(ctx, conn); err != nil || version > 0 {
		return cmp.Or(err, ErrExists)
	}
	schema, unfinished, isAllowed := "", unfinishedSchema(""), false
	if err := conn.QueryRow(ctx, selectSchemas).Scan(&schema, &unfinished, &isAllowed); err != nil {
		return err
	}
	if !isAllowed {
		return ErrNoPrivilege
	}
	if _, err := conn.Exec(ctx, unfinished.drop()+"CREATE SCHEMA "+string(unfinished)); err != nil { // a killed process may have left one
		return err
	}
	defer func() {
		if err != nil {
			unfinished.remove(config.ConnConfig)
		}
	}()
	steps, err := migrations()
	if err != nil {
		return err
	}
	tables, indexes := splitMigrations(steps)
	if _, err := conn.Exec(ctx, unfinished.use()+createVersion+tables); err != nil {
		return err
	}
	last, clock, err := unfinished.load(ctx, config.ConnConfig, items)
	if err != nil {
		return err
	}
	if err := unfinished.createIndexes(ctx, config.ConnConfig, conn, indexes); err != nil {
		return err
	}
	return pgx.BeginFunc(ctx, conn, func(tx pgx.Tx) error {
		if _, err := tx.Exec(ctx, "SET LOCAL synchronous_commit = on"); err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, "UPDATE schema_version SET version = $1", len(steps)); err != nil {
			return err
		}
		if _, err := tx.Exec(ctx, "INSERT INTO node (id, last, clock) VALUES ($1, $2, $3)", rand.Text(), last, clock); err != nil {
			return err
		}
		return unfinished.moveTables(ctx, tx, schema)
	})
}

// remove needs a connection of its own, because an interrupted statement closes the others. If it fails, the next Create
// removes the tables.
func (s unfinishedSchema) remove(config *pgx.ConnConfig) {
	ctx, cancel := context.WithTimeout(context.Background(), connectTimeout)
	defer cancel()
	if conn, err := pgx.ConnectConfig(ctx, config); err == nil {
		_, _ = conn.Exec(ctx, s.drop())
		_ = closeConn(conn)
	}
}

// createIndexes runs each migration over a connection of its own, at the same time.
func (s unfinishedSchema) createIndexes(ctx context.Context, config *pgx.ConnConfig, first *pgx.Conn, steps []string) error {
	group, ctx := errgroup.WithContext(ctx)
	for i, step := range steps {
		group.Go(func() error {
			conn := first
			if i > 0 {
				var err error
				if conn, err = pgx.ConnectConfig(ctx, config); err != nil {
					return err
				}
				defer closeConn(conn) //nolint:errcheck // the index is complete
			}
			_, err := conn.Exec(ctx, s.use()+step)
			return err
		})
	}
	return group.Wait()
}

func (s unfinishedSchema) moveTables(ctx context.Context, tx pgx.Tx, target string) error {
	rows, err := tx.Query(ctx, "SELECT tablename FROM pg_tables WHERE schemaname = $1", string(s))
	if err != nil {
		return err
	}
	names, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return err
	}
	for _, name := range names {
		from, to := pgx.Identifier{string(s), name}.Sanitize(), pgx.Identifier{target}.Sanitize()
		if _, err := tx.Exec(ctx, "ALTER TABLE "+from+" SET SCHEMA "+to); err != nil {
			return err
		}
	}
	_, err = tx.Exec(ctx, s.drop())
	return err
}

// load copies items into new tables, over as many connections as there are processors. It returns the number of items and the
// latest time in them.
func (s unfinishedSchema) load(ctx context.Context, config *pgx.ConnConfig, items iter.Seq2[[]replication.Change, error]) (last, clock int64, err error) {
	pages := make(chan []row)
	workers, ctx := errgroup.WithContext(ctx)
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() error {
			conn, err := pgx.ConnectConfig(ctx, config)
			if err != nil {
				return err
			}
			defer closeConn(conn) //nolint:errcheck // the rows are complete
			if _, err := conn.Exec(ctx, s.use()); err != nil {
				return err
			}
			for page := range pages {
				if err := copyRows(ctx, conn, page); err != nil {
					return err
				}
			}
			return nil
		})
	}
	for page, readErr := range items {
		if err = readErr; err != nil {
			break
		}
		rows := make([]row, len(page))
		for i, c := range page {
			last++
			clock = max(clock, c.Version())
			rows[i] = row{Item: c.Item, seq: last, number: last}
		}
		select {
		case pages <- rows:
			continue
		case <-ctx.Done(): // a worker failed
		}
		break
	}
	close(pages)
	return last, clock, cmp.Or(err, workers.Wait())
}

func copyRows(ctx context.Context, conn *pgx.Conn, page []row) error {
	rows := map[string][]row{}
	var aliases [][]any
	for _, r := range page {
		t := tableOf(r.Item)
		rows[t.name] = append(rows[t.name], r)
		for _, alias := range aliasesOf(r.Item) {
			aliases = append(aliases, []any{encodeText(alias), encodeText(r.Name), encodeText(r.Namespace)})
		}
	}
	for _, t := range tables() {
		found := rows[t.name]
		if len(found) == 0 {
			continue
		}
		source := pgx.CopyFromSlice(len(found), func(i int) ([]any, error) { return t.values(found[i]) })
		if _, err := conn.CopyFrom(ctx, pgx.Identifier{t.name}, t.columns, source); err != nil {
			return fmt.Errorf("copying %s: %w", t.name, err)
		}
	}
	if len(aliases) == 0 {
		return nil
	}
	_, err := conn.CopyFrom(ctx, pgx.Identifier{"aliases"}, []string{"alias", "title", "namespace"}, pgx.CopyFromRows(aliases))
	return err
}
