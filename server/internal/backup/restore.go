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
	"strings"
	"syscall"
	"time"

	"chaosctl/server/internal/store/sqlite"
)

// RestoreOptions configures Restore.
type RestoreOptions struct {
	From       string           // a snapshot, or a directory: see findSnapshot
	DB         string           // path of the database
	SkipVerify bool             // ignores the manifest; the database itself is always checked
	Now        func() time.Time // default time.Now
}

// RestoreResult describes a finished restore.
type RestoreResult struct {
	SnapshotPath string
	DBPath       string // as given
	PreviousPath string // new path of the replaced database; empty if there was none
}

// Restore replaces a database by a snapshot. First it checks the snapshot against its manifest and verifies
// the database in it. It returns *InUseError if a process has the database open.
//
// Even if the process is killed, the path names either the old or the new database, complete: see
// sqlite.Replace. The restored database belongs to a new node: see sqlite.PrepareRestore.
func Restore(ctx context.Context, o RestoreOptions) (r RestoreResult, err error) {
	now := time.Now
	if o.Now != nil {
		now = o.Now
	}
	if err := checkDatabase(o.DB); err != nil {
		return RestoreResult{}, err
	}
	from, err := findSnapshot(o.From, o.DB)
	if err != nil {
		return RestoreResult{}, err
	}
	r = RestoreResult{SnapshotPath: from, DBPath: o.DB}
	var manifest *Manifest
	if !o.SkipVerify {
		if manifest, err = manifestFor(from); err != nil {
			return RestoreResult{}, err
		}
	}
	target, err := resolveDatabase(o.DB)
	if err != nil {
		return RestoreResult{}, fmt.Errorf("looking for the database %s: %w", o.DB, err)
	}
	// Replace checks this again. The early check avoids the copy of a large snapshot.
	switch inUse, err := sqlite.IsInUse(target); {
	case err != nil:
		return RestoreResult{}, err
	case inUse:
		return RestoreResult{}, &InUseError{o.DB, sqlite.ErrInUse}
	}
	prefix := "." + filepath.Base(target) + ".restore-"
	work, err := newWorkspace(filepath.Dir(target), prefix, func(string) error { return nil })
	if err != nil {
		return RestoreResult{}, fmt.Errorf("writing beside the database %s: %w", o.DB, err)
	}
	defer func() { err = cmp.Or(err, work.remove()) }()

	restored := work.file(workSnapshot)
	if err := copyVerified(ctx, from, restored, manifest); err != nil {
		return RestoreResult{}, err
	}
	if err := sqlite.PrepareRestore(ctx, restored); err != nil {
		return RestoreResult{}, fmt.Errorf("snapshot %s cannot be restored: %w", from, err)
	}
	if err := copyPermissions(target, restored); err != nil {
		return RestoreResult{}, err
	}
	if r.PreviousPath, err = sqlite.Replace(target, restored, formatTime(now())); err != nil {
		if errors.Is(err, sqlite.ErrInUse) {
			return RestoreResult{}, &InUseError{o.DB, err}
		}
		return RestoreResult{}, fmt.Errorf("replacing the database %s: %w", o.DB, err)
	}
	return r, nil
}

// InUseError reports that a database cannot be replaced because a process has it open.
type InUseError struct {
	DB  string
	Err error
}

func (u *InUseError) Error() string {
	return fmt.Sprintf("database %s is in use; nothing was changed: stop the server and every other process that has it open "+
		"(fuser %s lists them), then restore again", u.DB, u.DB)
}

func (u *InUseError) Unwrap() error { return u.Err }

// findSnapshot returns a snapshot, or the newest snapshot of a database in a directory.
func findSnapshot(from, db string) (string, error) {
	info, err := os.Stat(from)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("snapshot %s does not exist", from)
	case err != nil:
		return "", fmt.Errorf("reading snapshot %s: %w", from, err)
	case !info.IsDir():
		return from, nil
	}
	names, err := listSnapshots(from)
	if err != nil {
		return "", fmt.Errorf("reading backup dir %s: %w", from, err)
	}
	if len(names) == 0 {
		return "", fmt.Errorf("no snapshots found in %s", from)
	}
	return newestOf(db, from, names)
}

func manifestFor(snapshot string) (*Manifest, error) {
	path := manifestPath(snapshot)
	m, err := readManifest(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("manifest %s not found; pass --skip-verify to restore anyway", path)
	}
	return &m, err
}

// resolveDatabase follows a symbolic link to the database. The file may be missing, but not its directory.
func resolveDatabase(path string) (string, error) {
	target := path
	info, err := os.Lstat(path)
	if err == nil && info.Mode()&fs.ModeSymlink != 0 {
		if target, err = filepath.EvalSymlinks(path); err == nil {
			info, err = os.Lstat(target)
		}
		if err != nil {
			return "", err
		}
	}
	switch {
	case errors.Is(err, fs.ErrNotExist):
		_, err = os.Stat(filepath.Dir(target) + "/.")
	case err == nil && !info.Mode().IsRegular():
		err = errors.New("it is not a file")
	}
	return target, err
}

// copyBytes works like io.Copy, but stops when ctx ends.
func copyBytes(ctx context.Context, to io.Writer, from io.Reader) (size int64, err error) {
	const step = 1 << 20
	for err == nil {
		if err = context.Cause(ctx); err == nil {
			var n int64
			n, err = io.CopyN(to, from, step)
			size += n
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return size, err
}

// copyPermissions gives the new database the mode and the owner of the old one, because the server may run
// as another user. If there is no old one, root gives it to the owner of the folder.
func copyPermissions(oldPath, newPath string) error {
	old, err := os.Stat(oldPath)
	switch {
	case errors.Is(err, fs.ErrNotExist) && os.Geteuid() == 0:
		return copyOwner(filepath.Dir(oldPath), newPath)
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	if err := copyOwner(oldPath, newPath); err != nil {
		return err
	}
	return os.Chmod(newPath, old.Mode().Perm())
}

func copyOwner(from, to string) error {
	model, err := os.Stat(from)
	if err != nil {
		return err
	}
	current, err := os.Stat(to)
	if err != nil {
		return err
	}
	want, wantOK := model.Sys().(*syscall.Stat_t)
	have, haveOK := current.Sys().(*syscall.Stat_t)
	if wantOK && haveOK && (want.Uid != have.Uid || want.Gid != have.Gid) {
		if err := os.Chown(to, int(want.Uid), int(want.Gid)); err != nil {
			return fmt.Errorf("%s belongs to user %d, group %d: restore as that user: %w", from, want.Uid, want.Gid, err)
		}
	}
	return nil
}

func copyVerified(ctx context.Context, from, to string, manifest *Manifest) (err error) {
	if info, err := os.Stat(from + "-wal"); err == nil && info.Size() > 0 {
		return fmt.Errorf("%s is not a snapshot, because a part of its data is in %s-wal: "+
			"make a backup of it first, with --db %s, and restore that", from, from, from)
	}
	in, err := os.Open(from) //nolint:gosec // the snapshot that the user chose
	if err != nil {
		return fmt.Errorf("reading snapshot %s: %w", from, err)
	}
	defer in.Close()
	out, err := os.OpenFile(to, os.O_CREATE|os.O_EXCL|os.O_WRONLY, fileMode) //nolint:gosec // in a workspace
	if err != nil {
		return fmt.Errorf("copying snapshot %s: %w", from, err)
	}
	hash := sha256.New()
	size, err := copyBytes(ctx, io.MultiWriter(out, hash), in)
	if err = errors.Join(err, out.Close()); err != nil {
		return fmt.Errorf("copying snapshot %s: %w", from, err)
	}
	if manifest == nil {
		return nil
	}
	if sum := hex.EncodeToString(hash.Sum(nil)); !strings.EqualFold(sum, manifest.SHA256) {
		if !wasOnlyOpened(to, manifest) {
			return fmt.Errorf("sha256 mismatch — manifest says %s, snapshot is %s: it is damaged, or a command has used it as a database "+
				"and changed it; pass --skip-verify to restore it as it is", manifest.SHA256, sum)
		}
	}
	if size != manifest.Bytes {
		return fmt.Errorf("size mismatch — manifest says %d bytes, snapshot has %d", manifest.Bytes, size)
	}
	return nil
}

// wasOnlyOpened reports whether the copy of a snapshot matches its manifest except for the switch to WAL mode, which even a
// reading command makes. It undoes that switch in the copy.
func wasOnlyOpened(copied string, manifest *Manifest) bool {
	if sqlite.UndoWALSwitch(copied) != nil {
		return false
	}
	sum, _, err := digest(copied)
	return err == nil && strings.EqualFold(sum, manifest.SHA256)
}
