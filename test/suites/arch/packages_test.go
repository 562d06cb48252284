package arch_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
)

// module is the prefix of all import paths of this module.
const module = "chaosctl/"

// pkg is a package in the output of go list.
type pkg struct {
	ImportPath   string
	Name         string
	Dir          string
	GoFiles      []string
	TestGoFiles  []string
	XTestGoFiles []string
	Imports      []string
	Deps         []string
	TestImports  []string
	XTestImports []string
}

// path returns the import path relative to the module.
func (p pkg) path() string {
	path, _ := relative(p.ImportPath)
	return path
}

// root is the relative path of the module's own package.
const root = "."

// relative returns an import path relative to the module, or false for another module.
func relative(path string) (string, bool) {
	if path+"/" == module {
		return root, true
	}
	return strings.CutPrefix(path, module)
}

// sourcePaths returns the non-test files of a package, or its test files if it has no others.
func (p pkg) sourcePaths() []string {
	files := p.GoFiles
	if len(files) == 0 {
		files = slices.Concat(p.TestGoFiles, p.XTestGoFiles)
	}
	var paths []string
	for _, file := range files {
		paths = append(paths, filepath.Join(p.Dir, file))
	}
	return paths
}

// goList runs once for all tests, because it takes a second.
var goList = sync.OnceValues(func() ([]byte, error) {
	list := exec.Command("go", "list", "-e", "-tags=integration,e2e,long",
		"-json=ImportPath,Name,Dir,GoFiles,TestGoFiles,XTestGoFiles,Imports,Deps,TestImports,XTestImports", "./...")
	list.Dir = "../../.."
	list.Stderr = os.Stderr
	return list.Output()
})

// listPackages returns every package of the module.
func listPackages(t *testing.T) []pkg {
	t.Helper()
	out, err := goList()
	if err != nil {
		t.Fatalf("go list: %v", err)
	}
	var all []pkg
	for decoder := json.NewDecoder(bytes.NewReader(out)); ; {
		var p pkg
		if err := decoder.Decode(&p); errors.Is(err, io.EOF) {
			break
		} else if err != nil {
			t.Fatal(err)
		}
		all = append(all, p)
	}
	if len(all) < 5 {
		t.Fatalf("go list found only %d packages", len(all))
	}
	return all
}

// isWithin reports whether a package is root or one of its subpackages.
func isWithin(pkg, root string) bool { return pkg == root || strings.HasPrefix(pkg, root+"/") }
