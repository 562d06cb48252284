package reports

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/google/renameio/v2"

	"chaosctl/internal/files/private"
)

// publicMode is that of the records and the summaries, which dashboards read as another user.
const publicMode fs.FileMode = 0o644

// writeJSON writes a value as indented JSON.
func writeJSON(path string, mode fs.FileMode, value any) error {
	text, err := encodeJSON(value, "  ")
	if err == nil {
		err = writeAtomically(path, mode, text)
	}
	if err != nil {
		return fmt.Errorf("write %s: %w", path, err)
	}
	return nil
}

// encodeJSON returns JSON with a final newline. It does not escape <, > and &.
func encodeJSON(value any, indent string) ([]byte, error) {
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", indent)
	err := encoder.Encode(value)
	return text.Bytes(), err
}

func writeAtomically(path string, mode fs.FileMode, content []byte) error {
	return createAtomically(path, mode, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// createAtomically writes a file under a temporary name, syncs it and renames it, so that path
// never holds half a file.
func createAtomically(path string, mode fs.FileMode, write func(io.Writer) error) error {
	file, err := renameio.NewPendingFile(path, renameio.WithStaticPermissions(mode), renameio.WithTempDir(filepath.Dir(path)))
	if err != nil {
		return err
	}
	defer file.Cleanup() //nolint:errcheck // the first error matters
	if mode != publicMode {
		private.Give(file.Name())
	}
	if err := write(file); err != nil {
		return err
	}
	if err := file.CloseAtomicallyReplace(); err != nil {
		return err
	}
	return syncDir(filepath.Dir(path))
}

// syncDir makes new and renamed files in a folder survive a power failure.
func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return err
	}
	return errors.Join(dir.Sync(), dir.Close())
}
