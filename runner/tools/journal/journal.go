// Package journal keeps the points of a sweep of crash-points until its result is stored.
package journal

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"chaosctl/internal/files/private"
	"chaosctl/reports"
)

// File has the steps of a sweep until its result is stored. A folder with that file holds a sweep that did not finish.
const File = "crash-points.unfinished.jsonl"

const maxBytes = 1 << 30

// Writer appends the steps of a running sweep to File, so that SIGKILL or a full disk loses none of the earlier ones.
// It never ends the sweep, whose result can still be printed.
type Writer struct {
	path      string
	hasFailed bool // the file may end with a partial line
}

// New returns the writer for a folder. Its first step creates the file.
func New(dir string) *Writer { return &Writer{path: filepath.Join(dir, File)} }

// Append writes a step as one line. After an error it writes nothing more, so the file has no gap.
func (j *Writer) Append(step any) {
	if j.hasFailed {
		return
	}
	file, err := private.OpenFile(j.path, os.O_WRONLY|os.O_APPEND)
	if err == nil {
		err = errors.Join(json.NewEncoder(file).Encode(step), file.Close())
	}
	j.hasFailed = err != nil
}

// Remove marks the sweep in a folder as finished. Call it once the result is stored.
func Remove(dir string) error {
	return os.RemoveAll(filepath.Join(dir, File))
}

// Read returns the complete steps of a sweep that did not finish. It returns false for any other folder.
func Read[Step any](dir string) (steps []Step, isUnfinished bool) {
	file, err := reports.OpenFile(dir, File)
	if err != nil {
		return nil, false
	}
	defer file.Close()
	for lines := json.NewDecoder(io.LimitReader(file, maxBytes)); ; {
		var step Step
		if lines.Decode(&step) != nil {
			return steps, true
		}
		steps = append(steps, step)
	}
}

// Unfinished says why a sweep with a journal cannot pass. The total is 0 as long as it is unknown.
func Unfinished(checked, total int) string {
	if total == 0 {
		return "the sweep did not finish: no crash point was checked"
	}
	return fmt.Sprintf("the sweep did not finish: %d of %d crash points were checked", checked, total)
}
