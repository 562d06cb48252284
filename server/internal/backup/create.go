package backup

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/store/postgres"
	"chaosctl/server/internal/store/sqlite"
)

// CreateOptions configures Create.
type CreateOptions struct {
	DB      string           // path of the database, which must exist
	Dir     string           // directory of the snapshots, which is created if it is missing
	Keep    int              // maximum number of snapshots of this database afterwards; 0: no limit
	Version string           // version of the program, for the manifest
	Now     func() time.Time // default time.Now
}

// CreateResult describes a new backup.
type CreateResult struct {
	SnapshotPath, ManifestPath string // in CreateOptions.Dir as given
	Manifest                   Manifest
	Removed                    []string // names of the old snapshots that were removed
	Warnings                   []error  // problems that did not prevent the backup
}

// workspacePrefix starts the name of a workspace of Create.
const workspacePrefix = ".ai-memory-backup-"

// Files in a workspace.
const (
	workSnapshot = "snapshot.db"
	workManifest = "manifest.json"
	workRemoved  = "removed.json" // manifest of the old snapshot that is being removed
)

// Create makes a backup of a database that may be in use. The snapshot contains everything that was
// acknowledged before the call. Several backups may run at the same time.
//
// A killed process leaves no incomplete backup: it prepares the snapshot in a workspace, and publishes the
// manifest first and the snapshot last. The next backup removes the leftovers.
func Create(ctx context.Context, o CreateOptions) (result CreateResult, err error) {
	now := time.Now
	if o.Now != nil {
		now = o.Now
	}
	if err := cmp.Or(checkDatabase(o.DB), checkSource(o.DB)); err != nil {
		return CreateResult{}, err
	}
	if err := createDir(o.Dir); err != nil {
		return CreateResult{}, fmt.Errorf("creating backup dir %s: %w", o.Dir, err)
	}
	work, err := newWorkspace(o.Dir, workspacePrefix, func(leftover string) error { return removeOrphans(o.Dir, leftover) })
	if err != nil {
		return CreateResult{}, fmt.Errorf("writing to backup dir %s: %w", o.Dir, err)
	}
	defer func() { err = cmp.Or(err, work.remove()) }()

	at := now()
	if err := sqlite.Snapshot(ctx, o.DB, work.file(workSnapshot)); err != nil {
		if _, ok := errors.AsType[*sqlite.OpenError](err); ok {
			return CreateResult{}, fmt.Errorf("failed to open database: %w", err)
		}
		return CreateResult{}, fmt.Errorf("creating the snapshot failed: %w", err)
	}
	manifest := Manifest{SourceDB: absolute(o.DB), Version: o.Version, CreatedAt: memory.FormatTime(at)}
	if manifest.SHA256, manifest.Bytes, err = digest(work.file(workSnapshot)); err != nil {
		return CreateResult{}, fmt.Errorf("reading the snapshot failed: %w", err)
	}
	if manifest, err = publish(work, o.Dir, at, manifest); err != nil {
		return CreateResult{}, err
	}
	path := join(o.Dir, manifest.Snapshot)
	result = CreateResult{SnapshotPath: path, ManifestPath: manifestPath(path), Manifest: manifest}
	if o.Keep > 0 {
		result.Removed, result.Warnings = removeOld(work, o.Dir, manifest.Snapshot, o.Keep)
	}
	return result, nil
}

func checkDatabase(path string) error {
	if postgres.IsURL(path) {
		return errors.New("backup and restore copy database files: use pg_dump and pg_restore for PostgreSQL")
	}
	return sqlite.CheckPath(path)
}

func createDir(path string) error {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return nil
	}
	if err := os.MkdirAll(path, 0o755); err != nil { //nolint:gosec // its files are readable only for their owner
		return err
	}
	return sqlite.SyncDir(filepath.Dir(filepath.Clean(path)))
}

// publish moves the manifest and the snapshot to the first unused name of their second. It returns the
// manifest with that name.
func publish(work *workspace, dir string, at time.Time, manifest Manifest) (Manifest, error) {
	for n := 1; n < maxPerSecond; n++ {
		manifest.Snapshot = snapshotStem(at, n) + snapshotExtension
		snapshot := filepath.Join(dir, manifest.Snapshot)
		if _, err := os.Lstat(snapshot); err == nil {
			continue
		}
		if err := manifest.write(work.file(workManifest)); err != nil {
			return manifest, err
		}
		// The manifest reserves the name among concurrent backups.
		err := linkNew(work.file(workManifest), manifestPath(snapshot))
		if errors.Is(err, fs.ErrExist) {
			if err := os.Remove(work.file(workManifest)); err != nil {
				return manifest, err
			}
			continue
		}
		if err != nil {
			return manifest, fmt.Errorf("publishing the manifest %s failed: %w", manifestPath(snapshot), err)
		}
		if err := sqlite.SyncDir(dir); err != nil {
			return manifest, err
		}
		if err := os.Rename(work.file(workSnapshot), snapshot); err != nil {
			return manifest, errors.Join(fmt.Errorf("publishing the snapshot %s failed: %w", snapshot, err), os.Remove(manifestPath(snapshot)))
		}
		return manifest, sqlite.SyncDir(dir)
	}
	return manifest, fmt.Errorf("refusing to overwrite existing snapshot %s: this second has %d snapshots",
		join(dir, manifest.Snapshot), maxPerSecond)
}

// removeOrphans removes the manifests that a killed backup left without a snapshot. Such a manifest is the
// same file as one in the workspace of that backup.
func removeOrphans(dir, leftover string) error {
	for _, name := range []string{workManifest, workRemoved} {
		workFile := filepath.Join(leftover, name)
		manifest, err := readManifest(workFile)
		if err != nil {
			continue // the backup was killed before it wrote the manifest
		}
		if _, ok := sortKey(manifest.Snapshot); !ok {
			continue
		}
		snapshot := filepath.Join(dir, manifest.Snapshot)
		if _, err := os.Lstat(snapshot); !errors.Is(err, fs.ErrNotExist) {
			continue
		}
		inWorkspace, err := os.Stat(workFile)
		if err != nil {
			return err
		}
		published, err := os.Lstat(manifestPath(snapshot))
		if err != nil || !os.SameFile(inWorkspace, published) {
			continue
		}
		if err := os.Remove(manifestPath(snapshot)); err != nil {
			return err
		}
	}
	return nil
}

func digest(path string) (sum string, size int64, err error) {
	file, err := os.Open(path) //nolint:gosec // a snapshot
	if err != nil {
		return "", 0, err
	}
	defer file.Close()
	hash := sha256.New()
	if size, err = io.Copy(hash, file); err != nil {
		return "", 0, err
	}
	return hex.EncodeToString(hash.Sum(nil)), size, nil
}
