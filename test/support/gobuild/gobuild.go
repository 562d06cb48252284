// Package gobuild builds the programs of this module for tests.
package gobuild

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// Programs builds main packages into a folder. It uses the flags of "make build": with others, Go would compile all packages again.
// It leaves out the information for debuggers, which slows down the linker.
func Programs(ctx context.Context, dir string, packages ...string) error {
	return ProgramsOf(ctx, ".", dir, packages...)
}

// ProgramsOf is like Programs, for the module that contains the folder source.
func ProgramsOf(ctx context.Context, source, dir string, packages ...string) error {
	flags := []string{"build", "-trimpath", "-ldflags=-w", "-o", dir + string(filepath.Separator)}
	cmd := exec.CommandContext(ctx, "go", append(flags, packages...)...)
	cmd.Dir = source
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build %v: %w\n%s", packages, err, out)
	}
	return nil
}
