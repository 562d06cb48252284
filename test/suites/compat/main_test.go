//go:build e2e

package compat_test

import (
	"errors"
	"log"
	"os"
	"path/filepath"
	"testing"
)

// systemPython has the modules of the system's packages. It also starts much faster than a wrapper such as that of pyenv, and the
// checks start hundreds of nodes and plug-ins.
const systemPython = "/usr/bin/python3"

// TestMain puts systemPython first in the PATH. If it is missing, the search skips its link.
func TestMain(m *testing.M) {
	dir, err := os.MkdirTemp("", "compat-python")
	if err != nil {
		log.Fatal(err)
	}
	err = errors.Join(
		os.Chmod(dir, 0o755),
		os.Symlink(systemPython, filepath.Join(dir, "python3")),
		os.Setenv("PATH", dir+":"+os.Getenv("PATH")),
	)
	if err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(dir)
	m.Run()
}
