package reproducer

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
)

// Reference names a file that a reproducer needs.
type Reference struct {
	Path   string `yaml:"path"` // from the nearest folder above the reproducer that has the file
	SHA256 string `yaml:"sha256,omitempty"`
}

// Hash returns the SHA-256 of a regular file, or "" if there is none to read.
func Hash(path string) string {
	if info, err := os.Stat(path); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	file, err := os.Open(path)
	if err != nil {
		return ""
	}
	defer file.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, file); err != nil {
		return ""
	}
	return fmt.Sprintf("%x", sum.Sum(nil))
}

// Refer returns the reference to a file. It has no "..", so it stays valid if the reproducer moves within its project.
func (f File) Refer(path string) Reference {
	r := Reference{SHA256: Hash(path)}
	for _, folder := range ancestors(filepath.Dir(f.Path)) {
		if relative, err := filepath.Rel(folder, path); err == nil && filepath.IsLocal(relative) {
			r.Path = relative
			break
		}
	}
	return r
}

// Locate finds a referenced file from the folder of the reproducer, the current one, or one above them. The nearest one counts, even
// if it has changed, because that change may be the fix. If the project has moved, the end of the path suffices.
func (f File) Locate(r Reference) (path string, isFound bool) {
	if !filepath.IsLocal(r.Path) {
		return "", false
	}
	current, _ := os.Getwd() // without it, the folder of the reproducer remains
	folders := slices.Concat(ancestors(filepath.Dir(f.Path)), ancestors(current))
	for rest, hasMore := r.Path, true; hasMore; _, rest, hasMore = strings.Cut(rest, "/") {
		for _, folder := range folders {
			path := filepath.Join(folder, rest)
			if !mayBePlanted(folder, rest) && Hash(path) != "" {
				return path, true
			}
		}
	}
	return "", false
}

// ancestors returns a folder and all above it, the nearest first.
func ancestors(folder string) []string {
	all := []string{folder}
	for parent := filepath.Dir(folder); parent != all[len(all)-1]; parent = filepath.Dir(parent) {
		all = append(all, parent)
	}
	return all
}

// mayBePlanted reports whether a path passes through an entry that another user has made in a public folder such as /tmp.
// A matching hash does not make such a file safe, because a description runs the scripts beside it.
func mayBePlanted(folder, path string) bool {
	for name := range strings.SplitSeq(path, "/") {
		parent, parentErr := os.Stat(folder)
		folder = filepath.Join(folder, name)
		entry, err := os.Lstat(folder)
		if parentErr != nil || err != nil {
			return true
		}
		isPublic := parent.Mode().Perm()&0o002 != 0
		if stat, ok := entry.Sys().(*syscall.Stat_t); ok && isPublic && stat.Uid != 0 && int(stat.Uid) != os.Getuid() {
			return true
		}
	}
	return false
}
