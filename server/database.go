package server

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/postgres"
	"chaosctl/server/internal/store/sqlite"
	"chaosctl/server/internal/transfer"
)

// Database gives access to a database without a network server. A server may use the same file: it notices and replicates
// what is written here. A PostgreSQL database can have only one of both.
type Database struct {
	*service.Service
	Lifetimes memory.Lifetimes

	config Config
	store  store.Store
}

// Open opens a database and creates the file if needed. It uses the storage fields of Config only.
func Open(ctx context.Context, c Config) (*Database, error) {
	c = c.withLogger()
	opened, err := openStore(ctx, c.DB, time.Now)
	if err != nil {
		return nil, err
	}
	clock := memory.NewClock(time.Now)
	options := c.serviceOptions()
	options.LeaveExpiryToServers = true
	return &Database{
		Service:   service.New(opened, clock, nil, options, c.Logger),
		Lifetimes: options.Lifetimes, config: c, store: opened,
	}, nil
}

// Close checkpoints the write-ahead log, unless another process uses the file, and closes the file.
func (d *Database) Close() error { return closeStore(d.store, d.config.DB) }

// WithDatabase opens a database, calls a function with it, and closes it.
func WithDatabase(ctx context.Context, c Config, do func(*Database) error) error {
	d, err := Open(ctx, c)
	if err != nil {
		return err
	}
	return errors.Join(do(d), d.Close())
}

// OpenError means that a database cannot be opened.
type OpenError struct{ Err error }

// Error returns the text of ai-memory 0.6.0.
func (e *OpenError) Error() string { return "failed to open database: " + e.Err.Error() }

func (e *OpenError) Unwrap() error { return e.Err }

func openStore(ctx context.Context, database string, now func() time.Time) (opened store.Store, err error) {
	if postgres.IsURL(database) {
		opened, err = postgres.Open(ctx, database, postgres.Options{Now: now})
	} else {
		opened, err = sqlite.Open(ctx, database, sqlite.Options{Now: now})
	}
	if err != nil {
		return nil, &OpenError{err}
	}
	return opened, nil
}

func closeStore(s store.Store, database string) error {
	if err := s.Close(); err != nil {
		return fmt.Errorf("close database %s: %w", postgres.Redact(database), err)
	}
	return nil
}

// CheckSyncSource refuses a missing source of a pull or push, because an empty database would hide a mistyped name.
// Call it before Open, which creates the local file.
func CheckSyncSource(local, remote string, direction transfer.SyncDirection) error {
	source := remote
	if direction == transfer.SyncPush {
		source = local
	}
	if direction != transfer.SyncMerge && store.IsMissingFile(source) {
		return fmt.Errorf("there is no database %s to %s from: check its name", source, direction)
	}
	return nil
}

// SyncFile syncs this database with another one. It creates a missing file. Servers may use both files.
func (d *Database) SyncFile(ctx context.Context, path string, o transfer.SyncOptions) (result transfer.SyncResult, err error) {
	err = d.withRemote(ctx, path, o.Direction, func(remote *Database) error {
		result, err = transfer.Sync(ctx, d.Service, remote.Service, o)
		return err
	})
	return result, err
}

// PreviewSyncFile counts what SyncFile would change. It treats a missing file as an empty database.
func (d *Database) PreviewSyncFile(ctx context.Context, path string, direction transfer.SyncDirection) (p transfer.SyncPreview, err error) {
	if _, err := os.Stat(path); errors.Is(err, fs.ErrNotExist) && store.IsPath(path) {
		dir, err := os.MkdirTemp("", "ai-memory-sync-*")
		if err != nil {
			return p, fmt.Errorf("create an empty database: %w", err)
		}
		defer os.RemoveAll(dir) //nolint:errcheck // harmless in the temporary directory
		path = filepath.Join(dir, "empty.db")
	}
	err = d.withRemote(ctx, path, direction, func(remote *Database) error {
		p, err = transfer.PreviewSync(ctx, d.Service, remote.Service, direction)
		return err
	})
	return p, err
}

func (d *Database) withRemote(ctx context.Context, path string, direction transfer.SyncDirection, do func(remote *Database) error) error {
	if err := direction.Validate(); err != nil {
		return err
	}
	local, localErr := os.Stat(d.config.DB)
	remote, remoteErr := os.Stat(path)
	if path == d.config.DB || localErr == nil && remoteErr == nil && os.SameFile(local, remote) {
		return fmt.Errorf("cannot sync %s with itself: name another database", postgres.Redact(path))
	}
	c := d.config
	c.DB = path
	return WithDatabase(ctx, c, do)
}
