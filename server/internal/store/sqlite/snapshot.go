package sqlite

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"

	"zombiezen.com/go/sqlite"
	"zombiezen.com/go/sqlite/sqlitex"
)

const (
	snapshotStep       = 1024 // pages copied between checks of the context
	maxIntegrityErrors = 3
)

// Snapshot copies a database that may be in use to a new file. The copy is consistent, checked and
// durable, has no log, and opens on a read-only medium. Like Open, Snapshot creates a missing database
// and upgrades the schema. After an error, the new file may exist.
//
// It uses SQLite's online backup in one read transaction, so that writers do not wait and the backup
// never restarts. VACUUM INTO took three times as long (140 ms for 37 MB), and the log grows meanwhile.
func Snapshot(ctx context.Context, path, dest string) error {
	path, err := filepath.Abs(path)
	if err != nil {
		return err
	}
	source, _, err := openDatabase(ctx, path)
	if err != nil {
		return &OpenError{path, err}
	}
	err = copyPages(ctx, source, dest)
	if err = errors.Join(err, source.Close()); err != nil {
		return fmt.Errorf("copying the database %s: %w", path, err)
	}
	check := func(conn *sqlite.Conn) error {
		if err := executeAll(conn, "BEGIN", copyNew, removeNew, "COMMIT"); err != nil { // others may read the copy with plain SQL
			return err
		}
		return checkIntegrity(conn)
	}
	if err := editOffline(ctx, dest, check); err != nil {
		return fmt.Errorf("checking the copy of the database %s: %w", path, err)
	}
	return nil
}

// UndoWALSwitch restores the header of a snapshot that Open has switched to WAL mode. Nothing else may use the file.
// The offsets are those of https://www.sqlite.org/fileformat.html#the_database_header.
func UndoWALSwitch(path string) (err error) {
	const (
		headerSize      = 100
		writeVersion    = 18
		readVersion     = 19
		changeCounter   = 24
		versionValidFor = 92
		journalFormat   = 1
		walFormat       = 2
	)
	file, err := os.OpenFile(path, os.O_RDWR, 0) //nolint:gosec // the caller chooses the file
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	header, err := io.ReadAll(io.LimitReader(file, headerSize))
	if err != nil || len(header) < headerSize || header[writeVersion] != walFormat || header[readVersion] != walFormat {
		return err
	}
	header[writeVersion], header[readVersion] = journalFormat, journalFormat
	for _, counter := range [][]byte{header[changeCounter:], header[versionValidFor:]} { // the switch is one transaction
		binary.BigEndian.PutUint32(counter, binary.BigEndian.Uint32(counter)-1)
	}
	_, err = file.WriteAt(header, 0)
	return err
}

// OpenError reports that a database could not be opened.
type OpenError struct {
	Path string
	Err  error
}

func (e *OpenError) Error() string { return "opening the database " + e.Path + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *OpenError) Unwrap() error { return e.Err }

func copyPages(ctx context.Context, source *connection, dest string) (err error) {
	file, err := os.OpenFile(dest, os.O_CREATE|os.O_EXCL|os.O_WRONLY, fileMode) //nolint:gosec // the caller chooses the file
	if err != nil {
		return err
	}
	if err := file.Close(); err != nil {
		return err
	}
	conn, err := sqlite.OpenConn(dest, sqlite.OpenReadWrite)
	if err != nil {
		return fmt.Errorf("opening the copy: %w", err)
	}
	defer func() { err = errors.Join(err, conn.Close()) }()
	if err := executeAll(conn, "PRAGMA journal_mode = OFF", "PRAGMA synchronous = OFF"); err != nil {
		return err
	}
	return readTransaction(source, func(source *connection) (err error) {
		if _, err := readNodeID(source); err != nil { // SQLite takes the snapshot at the first read
			return err
		}
		backup, err := sqlite.NewBackup(conn, "", source.Conn, "")
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, backup.Close()) }()
		for more := true; more; {
			if err := context.Cause(ctx); err != nil {
				return err
			}
			if more, err = backup.Step(snapshotStep); err != nil {
				return err
			}
		}
		return nil
	})
}

// editOffline calls a function with a connection to a database that nothing else uses, and then makes
// the file durable. It turns WAL mode off, because that needs files beside the database.
func editOffline(ctx context.Context, path string, do func(*sqlite.Conn) error) error {
	conn, err := sqlite.OpenConn(path, sqlite.OpenReadWrite)
	if err != nil {
		return err
	}
	conn.SetInterrupt(ctx.Done())
	err = executeAll(conn,
		"PRAGMA locking_mode = EXCLUSIVE", "PRAGMA synchronous = OFF", "PRAGMA journal_mode = DELETE")
	if err == nil {
		err = do(conn)
	}
	conn.SetInterrupt(nil)
	if err = errors.Join(err, conn.Close()); err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	file, err := os.OpenFile(path, os.O_RDWR, 0) //nolint:gosec // the caller chooses the file
	if err != nil {
		return err
	}
	return cmp.Or(file.Sync(), file.Close())
}

// checkIntegrity checks the pages, rows and indexes of a database, including the full-text index.
func checkIntegrity(conn *sqlite.Conn) error {
	var problems []string
	err := sqlitex.ExecuteTransient(conn, fmt.Sprintf("PRAGMA integrity_check(%d)", maxIntegrityErrors), &sqlitex.ExecOptions{
		ResultFunc: func(stmt *sqlite.Stmt) error {
			if text := stmt.ColumnText(0); text != "ok" {
				problems = append(problems, text)
			}
			return nil
		},
	})
	if err == nil && len(problems) > 0 {
		err = errors.New(strings.Join(problems, "; "))
	}
	if err != nil {
		return fmt.Errorf("the database is damaged: %w", err)
	}
	return nil
}
