package container

import (
	"cmp"
	"os"
	"path/filepath"
)

// resetLayer empties the writable layer if the last start had another image, because Docker would create a new container.
func (t Task) resetLayer(layer string) error {
	record := t.state("") + ".image"
	earlier, _ := os.ReadFile(record) // the first start has none
	if dir, missing := os.Open(layer); missing == nil {
		defer dir.Close()
		if string(earlier) == t.Image || t.Mode != Node { // an upgrade does not replace the image of steps
			return nil
		}
		if len(earlier) > 0 {
			if err := emptyDurably(dir); err != nil {
				return err
			}
		}
	}
	return os.WriteFile(record, []byte(t.Image), 0o600)
}

func emptyDurably(dir *os.File) error {
	names, err := dir.Readdirnames(0)
	for _, name := range names {
		err = cmp.Or(err, os.RemoveAll(filepath.Join(dir.Name(), name)))
	}
	return cmp.Or(err, dir.Sync())
}
