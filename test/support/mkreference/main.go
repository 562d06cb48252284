// Command mkreference writes the pages of docs/reference from the commands, faults, error codes, keys and checkers of chaosctl.
package main

import (
	"fmt"
	"os"
	"path/filepath"

	"chaosctl/runner/catalog"
)

func main() {
	if len(os.Args) != 2 {
		fmt.Fprintln(os.Stderr, "usage: mkreference FOLDER")
		os.Exit(2)
	}
	for name, text := range pages() {
		if err := os.WriteFile(filepath.Join(os.Args[1], name), []byte(text), 0o644); err != nil {
			fmt.Fprintln(os.Stderr, "mkreference:", err)
			os.Exit(1)
		}
	}
}

// pages returns the content of each file by its name.
func pages() map[string]string {
	r := catalog.Builtin()
	return map[string]string{
		"checkers.md": checkersPage(),
		"commands.md": commandsPage(r),
		"errors.md":   errorsPage(),
		"faults.md":   faultsPage(r),
		"keys.md":     keysPage(),
	}
}
