//go:build e2e

package compat_test

import (
	"compress/gzip"
	"encoding/json"
	"flag"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"chaosctl/test/support/needs"
)

var store = flag.Bool("store", false, "let TestReleases run only the samples of the newest release, and replace their files in testdata/releases")

// TestStoredFiles gives the checked-in files of each release to the programs of this tree. It builds no release.
func TestStoredFiles(t *testing.T) {
	t.Parallel()
	needs.Namespaces(t) // the campaigns have run in a sandbox, and resume in one
	current := buildPrograms(t, root)
	for _, r := range releases() {
		if !r.hasStoredFiles {
			continue
		}
		for _, s := range samples(r) {
			t.Run(r.commit+"/"+s.name, func(t *testing.T) {
				t.Parallel()
				w := unpack(t, storedFile(r, s), current)
				w.release = r
				s.open(t, current, w)
			})
		}
	}
}

func storedFile(r release, s sample) string {
	return filepath.Join("testdata/releases", r.commit, s.name+".tar.gz")
}

// indexFile is the file of an archive that has its index.
const indexFile = "written.json"

// index has the output of a release, and the paths that its files name.
type index struct {
	written
	Bin string `json:"bin"`
}

// maxArchiveSize keeps the repository small, because each release adds its own archives.
const maxArchiveSize = 256 << 10

// pack stores the files of a release as they are, without the programs and the data of the nodes.
func pack(t *testing.T, w written, old programs, archive string) {
	t.Helper()
	staged := t.TempDir()
	writeFile(t, filepath.Join(staged, indexFile), encode(t, index{w, old.bin}))
	runTool(t, w.Dir, "cp", "-a", ".", staged)
	for _, file := range regularFiles(t, staged) {
		content := readFile(t, file)
		if isProgram := strings.HasPrefix(content, "\x7fELF"); isProgram || strings.Contains(file, "/node-data/") {
			if err := os.Remove(file); err != nil {
				t.Fatal(err)
			}
			continue
		}
		requireNoOwnPath(t, file, content)
	}
	writeFile(t, archive, "")
	runTool(t, ".", "tar", "--create", "--gzip", "--file", archive, "--sort=name", "--owner=0", "--group=0", "--numeric-owner",
		"--exclude=node-data", "--directory", staged, ".")
	if size := len(readFile(t, archive)); size > maxArchiveSize {
		t.Errorf("%s has %d bytes, more than %d: let the sample write less", archive, size, maxArchiveSize)
	}
}

// requireNoOwnPath keeps the folders of the person who stores the files out of the repository.
func requireNoOwnPath(t *testing.T, file, content string) {
	t.Helper()
	if compressed, err := gzip.NewReader(strings.NewReader(content)); err == nil {
		plain, err := io.ReadAll(compressed)
		if err != nil {
			t.Fatalf("%s: %v", file, err)
		}
		content = string(plain)
	}
	tree, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	home, err := os.UserHomeDir()
	if err != nil {
		t.Fatal(err)
	}
	for _, own := range []string{tree, home + "/"} {
		if strings.Contains(content, own) {
			t.Fatalf("%s names %s: keep that folder out of TMPDIR and PATH", file, own)
		}
	}
}

// unpack returns the files of a release in a new folder. Settings and results have absolute paths, which it changes to that folder and
// to the programs of this tree. The effect is that of an upgrade in place.
func unpack(t *testing.T, archive string, current programs) written {
	t.Helper()
	dir := t.TempDir()
	runTool(t, ".", "tar", "--extract", "--gzip", "--file", archive, "--no-same-owner", "--no-overwrite-dir", "--directory", dir)
	original := readIndex(t, dir)
	paths := strings.NewReplacer(original.Dir, dir, original.Bin, current.bin)
	for _, file := range regularFiles(t, dir) {
		if slices.Contains([]string{".json", ".jsonl"}, filepath.Ext(file)) {
			writeFile(t, file, paths.Replace(readFile(t, file)))
		}
	}
	moved := readIndex(t, dir)
	if err := os.Remove(filepath.Join(dir, indexFile)); err != nil {
		t.Fatal(err)
	}
	return moved.written
}

func readIndex(t *testing.T, dir string) index {
	t.Helper()
	var i index
	if err := json.Unmarshal([]byte(readFile(t, filepath.Join(dir, indexFile))), &i); err != nil {
		t.Fatal(err)
	}
	return i
}

func regularFiles(t *testing.T, dir string) []string {
	t.Helper()
	var files []string
	err := filepath.WalkDir(dir, func(file string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() {
			files = append(files, file)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}
