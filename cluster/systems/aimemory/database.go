package aimemory

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"

	"chaosctl/cluster"
)

var _ cluster.Inspector = (*Adapter)(nil)

// fileHeader begins every SQLite database (https://www.sqlite.org/fileformat.html, 1.3).
const fileHeader = "SQLite format 3\x00"

// maxProblems is the number of problems that SQLite's integrity check reports.
const maxProblems = 5

func databasePath(n cluster.NodeConfig) string { return filepath.Join(n.Dir, "ai-memory.db") }

// Integrity implements cluster.Inspector with SQLite's integrity check.
func (a *Adapter) Integrity(ctx context.Context, n cluster.NodeConfig) (damage []string, err error) {
	err = withDatabase(ctx, n, sqlite.OpenReadOnly, func(conn *sqlite.Conn) error {
		check := fmt.Sprintf("PRAGMA integrity_check(%d)", maxProblems)
		return sqlitex.ExecuteTransient(conn, check, &sqlitex.ExecOptions{ResultFunc: func(stmt *sqlite.Stmt) error {
			if text := stmt.ColumnText(0); text != "ok" {
				damage = append(damage, text)
			}
			return nil
		}})
	})
	switch sqlite.ErrCode(err).ToPrimary() {
	case sqlite.ResultCorrupt, sqlite.ResultNotADB: // too damaged for the check
		damage, err = append(damage, err.Error()), nil
	}
	if err == nil && len(damage) > 0 {
		// The check also reports pages that the host failed to read.
		err = readFiles(databasePath(n), databasePath(n)+"-wal")
	}
	if err != nil {
		return nil, fmt.Errorf("check the database of node %d: %w", n.Index, nameFullDisk(n.Dir, err))
	}
	return damage, nil
}

// nameFullDisk adds ENOSPC to an error if the disk is full, which SQLite calls "disk I/O error".
func nameFullDisk(dir string, err error) error {
	const needed = 64 << 10 // in bytes, for the files next to a database
	var disk unix.Statfs_t
	if unix.Statfs(dir, &disk) == nil && disk.Bavail*uint64(disk.Bsize) < needed {
		return fmt.Errorf("%w: %w", unix.ENOSPC, err)
	}
	return err
}

// readFiles returns an error if the host cannot read one of the files to its end.
func readFiles(paths ...string) error {
	for _, path := range paths {
		file, err := os.Open(path)
		if errors.Is(err, fs.ErrNotExist) {
			continue
		}
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, file)
		if err := errors.Join(err, file.Close()); err != nil {
			return err
		}
	}
	return nil
}

// Remove implements cluster.Inspector. It leaves the full-text index unchanged.
func (a *Adapter) Remove(ctx context.Context, n cluster.NodeConfig, namespace, key string) error {
	err := withDatabase(ctx, n, sqlite.OpenReadWrite, func(conn *sqlite.Conn) error {
		tables, err := memoryTables(conn)
		if err != nil {
			return err
		}
		deleted := 0
		for _, table := range tables {
			if err := sqlitex.ExecuteTransient(conn, "DELETE FROM "+table+" WHERE namespace = ? AND title = ?",
				&sqlitex.ExecOptions{Args: []any{namespace, key}}); err != nil {
				return err
			}
			deleted += conn.Changes()
		}
		if deleted != 1 {
			return fmt.Errorf("deleted %d rows instead of 1", deleted)
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("remove %s from the database of node %d: %w", key, n.Index, err)
	}
	return nil
}

// memoryTables returns the tables that hold memories. A killed server of this project leaves the latest in new_memories.
func memoryTables(conn *sqlite.Conn) (names []string, err error) {
	const query = "SELECT name FROM sqlite_schema WHERE type = 'table' AND name IN ('memories', 'new_memories')"
	err = sqlitex.ExecuteTransient(conn, query, &sqlitex.ExecOptions{ResultFunc: func(stmt *sqlite.Stmt) error {
		names = append(names, stmt.ColumnText(0))
		return nil
	}})
	return names, err
}

// withDatabase opens the database of a stopped node.
func withDatabase(ctx context.Context, n cluster.NodeConfig, access sqlite.OpenFlags, do func(*sqlite.Conn) error) (err error) {
	path := databasePath(n)
	if err := checkHeader(path); err != nil {
		return err
	}
	conn, err := sqlite.OpenConn(path, access)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	conn.SetInterrupt(ctx.Done())
	// SQLite recovers the WAL here and checkpoints it on close, unless it may only read. This need not survive a power loss.
	if err := sqlitex.ExecuteTransient(conn, "PRAGMA synchronous = OFF", nil); err != nil {
		return err
	}
	return do(conn)
}

// checkHeader returns cluster.ErrUnknownStore if the file is missing or no SQLite database.
func checkHeader(path string) error {
	file, err := os.Open(path)
	if errors.Is(err, fs.ErrNotExist) {
		return cluster.ErrUnknownStore
	}
	if err != nil {
		return err
	}
	defer file.Close()
	header := make([]byte, len(fileHeader))
	_, err = io.ReadFull(file, header)
	switch {
	case errors.Is(err, io.EOF), errors.Is(err, io.ErrUnexpectedEOF):
		return cluster.ErrUnknownStore
	case err != nil:
		return err
	case string(header) != fileHeader:
		return cluster.ErrUnknownStore
	}
	return nil
}
