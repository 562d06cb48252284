package backup

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"chaosctl/server/internal/store"
	"chaosctl/server/internal/store/sqlite"
)

// checkSource refuses a database that does not exist. SQLite would create it, and its snapshot would hide the mistake.
func checkSource(path string) error {
	if store.IsMissingFile(path) {
		return fmt.Errorf("there is no database %s: name it with --db or AI_MEMORY_DB", absolute(path))
	}
	return nil // SQLite reports other problems
}

// absolute returns a path unchanged if there is no working directory.
func absolute(path string) string {
	if abs, err := filepath.Abs(path); err == nil {
		return abs
	}
	return path
}

// source identifies the database of a snapshot. The path alone does not: another machine has the same paths, and a new
// database may take the place of a lost one. The lineage alone does not either, because a copy of a file has it, too.
type source struct {
	path    string
	lineage string // empty if the snapshot cannot be read
}

// readSource returns the source of a snapshot. It returns false if no manifest belongs to the snapshot.
func readSource(snapshot string) (source, bool) {
	manifest, err := readManifest(manifestPath(snapshot))
	if err != nil || manifest.Snapshot != filepath.Base(snapshot) {
		return source{}, false
	}
	lineage, _ := sqlite.ReadLineage(snapshot)
	return source{manifest.SourceDB, lineage}, true
}

// is reports whether two snapshots are certainly of one database.
func (s source) is(other source) bool {
	return s.lineage != "" && s.lineage == other.lineage && isSamePath(s.path, other.path)
}

// isSamePath also works for files that do not exist any more.
func isSamePath(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return absolute(a) == absolute(b) || errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// newestOf returns the newest of some snapshots that has the path of a database. If none has, the database must be missing, and
// they must all be of one other path. A snapshot without a manifest may be of any database.
func newestOf(db, dir string, names []string) (string, error) {
	var paths []string
	for _, name := range names {
		s, hasManifest := readSource(filepath.Join(dir, name))
		if hasManifest && isSamePath(s.path, db) || !hasManifest && len(paths) == 0 {
			return join(dir, name), nil
		}
		if hasManifest && !slices.ContainsFunc(paths, func(path string) bool { return isSamePath(path, s.path) }) {
			paths = append(paths, s.path)
		}
	}
	if len(paths) > 1 {
		return "", fmt.Errorf("%s has no snapshot of %s, but of several other databases (%s): name a snapshot with --from",
			dir, db, strings.Join(paths, ", "))
	}
	if !store.IsMissingFile(db) {
		return "", fmt.Errorf("%s has no snapshot of %s, only of %s: to replace the database nevertheless, name a snapshot, as in --from %s",
			dir, db, paths[0], join(dir, names[0]))
	}
	return join(dir, names[0]), nil
}
