package describe

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"chaosctl/describe/internal/expand"
)

// writeFiles writes files into a folder. It follows no link out of the folder, which the service may have made.
func writeFiles(folder string, files map[string]string, v expand.Variables) error {
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(folder)
	if err != nil {
		return err
	}
	return errors.Join(writeIn(root, files, v), root.Close())
}

func writeIn(root *os.Root, files map[string]string, v expand.Variables) error {
	for name, text := range files {
		content, err := expand.Text(text, v)
		if err == nil {
			err = root.MkdirAll(filepath.Dir(name), 0o755)
		}
		if err == nil {
			err = root.WriteFile(name, []byte(content), 0o600)
		}
		if err != nil {
			return fmt.Errorf("node.files: %w", err)
		}
	}
	return nil
}

func hasData(dir string) bool {
	entries, _ := os.ReadDir(dir) // a missing folder has none
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() != "lost+found" })
}

// syncFiles makes a folder survive a power cut, like that of a service that was installed long ago.
func syncFiles(dir string) error {
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() && !entry.Type().IsRegular() {
			return err
		}
		file, err := os.Open(path)
		if err != nil {
			return err
		}
		return errors.Join(file.Sync(), file.Close())
	})
}
