package backup

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"chaosctl/internal/input/textfile"
)

// Manifest describes a snapshot.
type Manifest struct {
	Snapshot  string `json:"snapshot"`   // file name
	SHA256    string `json:"sha256"`     // lower-case hex
	Bytes     int64  `json:"bytes"`      // file size
	SourceDB  string `json:"source_db"`  // path of the database; relative only in manifests of earlier releases
	Version   string `json:"version"`    // of the program
	CreatedAt string `json:"created_at"` // RFC 3339
}

const (
	// fileMode makes backups readable only for their owner.
	fileMode = 0o600
	// maxManifest limits the size of a manifest, in bytes.
	maxManifest = 1 << 20
)

// write replaces a file by the manifest and makes it durable.
func (m Manifest) write(path string) error {
	text, err := json.MarshalIndent(m, "", "  ")
	if err != nil {
		return fmt.Errorf("writing manifest: %w", err)
	}
	file, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, fileMode) //nolint:gosec // in the directory that the caller chose
	if err != nil {
		return fmt.Errorf("writing manifest: %w", err)
	}
	_, err = file.Write(append(text, '\n'))
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil {
		return fmt.Errorf("writing manifest: %w", err)
	}
	return nil
}

// readManifest returns fs.ErrNotExist for a missing file.
func readManifest(path string) (m Manifest, err error) {
	info, err := os.Stat(path)
	if err != nil {
		return m, err
	}
	if info.Size() > maxManifest {
		return m, fmt.Errorf("parsing manifest %s: the file is too large", path)
	}
	text, err := textfile.Read(path, maxManifest)
	if err != nil {
		return m, fmt.Errorf("reading manifest %s: %w", path, err)
	}
	if err := json.Unmarshal([]byte(text), &m); err != nil {
		return m, fmt.Errorf("parsing manifest %s: %w", path, err)
	}
	if m.SHA256 == "" {
		return m, fmt.Errorf("parsing manifest %s: the field sha256 is missing", path)
	}
	return m, nil
}
