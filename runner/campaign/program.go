package campaign

import (
	"os"
	"path/filepath"
	"strings"

	"chaosctl/cluster/systems/postgres"
)

// FindProgram returns the absolute path of a program, or of the default one if it is empty. Preflight reports programs that do
// not exist.
func FindProgram(program, byDefault string) string {
	if program == "" {
		executable, _ := os.Executable() // without it, Run fails anyway
		sibling := filepath.Join(filepath.Dir(executable), byDefault)
		if _, err := os.Stat(sibling); err == nil {
			return sibling
		}
		program = byDefault
	}
	if !strings.ContainsRune(program, filepath.Separator) {
		if found, err := postgres.Find(program); err == nil { // Debian keeps PostgreSQL out of the PATH
			program = found
		}
	}
	if absolute, err := filepath.Abs(program); err == nil {
		return absolute
	}
	return program
}
