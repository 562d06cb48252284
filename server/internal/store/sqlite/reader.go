package sqlite

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"net/url"
	"os"
	"path/filepath"

	"zombiezen.com/go/sqlite"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/merge"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/sqlite/schema"
)

// Reader reads a database as it was when the reader opened it. The file may be read-only, and other processes may write to it.
// A Reader is not safe for concurrent use.
type Reader struct {
	path string
	conn *connection
}

// OpenReader opens an existing database. It changes no data, but upgrades an older schema. It returns *schema.UnsupportedError for a
// schema that it cannot upgrade.
func OpenReader(ctx context.Context, path string) (*Reader, error) {
	if err := CheckPath(path); err != nil {
		return nil, err
	}
	r, err := openReader(ctx, path)
	if err != nil {
		return nil, fmt.Errorf("opening the database %s: %w", path, err)
	}
	return r, nil
}

func openReader(ctx context.Context, path string) (*Reader, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	conn, isNewest, err := connectReader(path)
	if err == nil && !isNewest {
		if checkAccess(path) != nil {
			return openCopy(ctx, path, conn)
		}
		if err := errors.Join(conn.Close(), upgrade(ctx, path)); err != nil {
			return nil, err
		}
		conn, _, err = connectReader(path)
	}
	if err != nil {
		return nil, err
	}
	if hasAll, err := hasNoNew(conn); err != nil || !hasAll {
		if err = errors.Join(err, execute(conn.Conn, viewOfAll)); err != nil {
			return nil, errors.Join(err, conn.Close())
		}
	}
	return &Reader{path, conn}, nil
}

// openCopy upgrades and opens a temporary copy of a read-only database. It closes the connection.
func openCopy(ctx context.Context, path string, source *connection) (*Reader, error) {
	dir, err := os.MkdirTemp("", "ai-memory-")
	copied := filepath.Join(dir, "copy.db")
	if err == nil {
		defer os.RemoveAll(dir) // the reader keeps the files open
		err = errors.Join(execute(source.Conn, "ROLLBACK"), copyPages(ctx, source, copied))
	}
	if err = errors.Join(err, source.Close()); err != nil {
		return nil, fmt.Errorf("copying it to %s to upgrade its schema: %w", os.TempDir(), err)
	}
	r, err := openReader(ctx, copied)
	if err == nil {
		r.path = path
	}
	return r, err
}

func upgrade(ctx context.Context, path string) error {
	conn, _, err := openDatabase(ctx, path)
	if err != nil {
		return err
	}
	return conn.Close()
}

// connectReader starts a transaction, so that all reads see one state. It also reports whether the schema is the newest.
func connectReader(path string) (conn *connection, isNewest bool, err error) {
	conn, isNewest, err = beginReading(path, sqlite.OpenReadWrite) // SQLite opens a read-only file nevertheless
	if code := sqlite.ErrCode(err).ToPrimary(); code != sqlite.ResultCantOpen && code != sqlite.ResultReadOnly {
		return conn, isNewest, err
	}
	if _, err := os.Stat(path); err != nil {
		return nil, false, err
	}
	// SQLite cannot create the index of the write-ahead log. Without a log, it does not need one.
	if log, err := os.Stat(path + "-wal"); err == nil && log.Size() > 0 {
		return nil, false, fmt.Errorf("its folder is read-only: copy the file and %s-wal to another one", filepath.Base(path))
	}
	return beginReading("file:"+(&url.URL{Path: path}).EscapedPath()+"?immutable=1", sqlite.OpenReadOnly|sqlite.OpenURI)
}

func beginReading(path string, flags sqlite.OpenFlags) (conn *connection, isNewest bool, err error) {
	opened, err := sqlite.OpenConn(path, flags)
	if err != nil {
		return nil, false, err
	}
	opened.SetBusyTimeout(busyTimeout)
	if err = execute(opened, "BEGIN"); err == nil {
		isNewest, err = schema.IsNewest(opened)
	}
	if err != nil {
		return nil, false, errors.Join(err, opened.Close())
	}
	return &connection{Conn: opened, prepared: map[string]*statement{}}, isNewest, nil
}

// Dump returns all items, as Store.Dump does.
func (r *Reader) Dump(ctx context.Context, limit int) iter.Seq2[[]replication.Change, error] {
	return store.Dump(limit, func(add func(replication.Change) error) error {
		r.conn.SetInterrupt(ctx.Done())
		defer r.conn.SetInterrupt(nil)
		if err := dump(r.conn, add); err != nil {
			return fmt.Errorf("reading the database %s: %w", r.path, cmp.Or(context.Cause(ctx), err))
		}
		return nil
	})
}

// Items returns items in the order of their keys.
func (r *Reader) Items(after merge.Key, limit int) ([]replication.Change, error) {
	return queryItems(r.conn, after, limit)
}

// GetMany returns the memories with the given ids, in that order.
func (r *Reader) GetMany(_ context.Context, ids []string) ([]memory.Memory, error) {
	return queryMemories(r.conn, selectMany, jsonList(ids))
}

// CountMemories returns the number of memories, including expired ones.
func (r *Reader) CountMemories(context.Context) (int64, error) {
	return queryInt(r.conn, countMemories)
}

// Close closes the database.
func (r *Reader) Close() error { return r.conn.Close() }
