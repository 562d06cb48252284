package reports

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"

	"chaosctl/metrics"
)

// RecordsFile is the name of a campaign's file of records, one line per cycle.
const RecordsFile = "chaos-report.jsonl"

// ErrTruncated reports that the last line of a records file is incomplete.
var ErrTruncated = errors.New("its last line is incomplete because writing it was interrupted")

var errPartialLine = errors.New("an earlier record was not written completely")

// RecordFile appends records to a file. A record is on disk when Append returns. A RecordFile is not
// safe for concurrent use.
type RecordFile struct {
	file   *os.File
	failed bool // the file may end with a partial line
}

// OpenRecordFile opens or creates a records file. It returns an error that wraps ErrTruncated if the
// last line is incomplete, because the next record would be appended to that line.
func OpenRecordFile(path string) (*RecordFile, error) {
	_, err := os.Lstat(path)
	isNew := errors.Is(err, fs.ErrNotExist)
	file, err := os.OpenFile(path, os.O_RDWR|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return nil, fmt.Errorf("open the records: %w", err)
	}
	err = checkLastLine(file)
	if err == nil && isNew {
		err = syncDir(filepath.Dir(path))
	}
	if err != nil {
		return nil, errors.Join(fmt.Errorf("open the records %s: %w", path, err), file.Close())
	}
	return &RecordFile{file: file}, nil
}

func checkLastLine(file *os.File) error {
	info, err := file.Stat()
	switch {
	case err != nil:
		return err
	case !info.Mode().IsRegular():
		return errors.New("it is not a regular file")
	case info.Size() == 0:
		return nil
	}
	last := make([]byte, 1)
	if _, err := file.ReadAt(last, info.Size()-1); err != nil {
		return err
	}
	if last[0] != '\n' {
		return fmt.Errorf("%w; remove that line or use another folder", ErrTruncated)
	}
	return nil
}

// Append writes a record as one line and syncs the file. After an error it writes nothing more,
// because the last line may be incomplete.
func (f *RecordFile) Append(r metrics.Record) error {
	if f.failed {
		return fmt.Errorf("append a record to %s: %w", f.file.Name(), errPartialLine)
	}
	line, err := encodeJSON(r, "")
	if err == nil {
		_, err = f.file.Write(line)
		if err == nil {
			err = f.file.Sync()
		}
		f.failed = err != nil
	}
	if err != nil {
		return fmt.Errorf("append the record of cycle %d: %w", r.Cycle, err)
	}
	return nil
}

// Replace puts a record in the place of the one for the same cycle. It rewrites the file atomically.
func (f *RecordFile) Replace(r metrics.Record) error {
	path := f.file.Name()
	replacement, err := encodeJSON(r, "")
	if err == nil {
		err = createAtomically(path, publicMode, func(w io.Writer) error {
			return copyReplacing(w, io.NewSectionReader(f.file, 0, math.MaxInt64), r, replacement)
		})
	}
	var reopened *RecordFile
	if err == nil {
		reopened, err = OpenRecordFile(path)
	}
	if err != nil {
		f.failed = true // the open file may no longer be the one at the path
		return fmt.Errorf("replace the record of cycle %d: %w", r.Cycle, err)
	}
	former := f.file
	f.file = reopened.file
	return former.Close()
}

func copyReplacing(out io.Writer, records io.Reader, r metrics.Record, replacement []byte) error {
	buffered := bufio.NewWriter(out)
	for lines := bufio.NewReader(records); ; {
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) {
			return buffered.Flush()
		}
		if err != nil {
			return err
		}
		var id struct {
			Cycle int    `json:"cycle"`
			Fault string `json:"fault_spec"`
		}
		if json.Unmarshal(line, &id) == nil && id.Cycle == r.Cycle && id.Fault == r.FaultSpec {
			line = replacement
		}
		_, _ = buffered.Write(line) // Flush returns the error
	}
}

// Close closes the file.
func (f *RecordFile) Close() error { return f.file.Close() }
