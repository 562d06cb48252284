package reports

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"runtime"
	"sync"

	"chaosctl/internal/input/bounded"
	"chaosctl/metrics"
)

// recordsPerBatch is the number of records that are in memory at a time.
const recordsPerBatch = 128

// Records reads a campaign's folder or a single records file in small batches, so that a long campaign needs little memory. It ends at
// the first error.
func Records(path string) iter.Seq2[metrics.Record, error] {
	return func(yield func(metrics.Record, error) bool) {
		file, err := openRecords(path)
		if errors.Is(err, fs.ErrNotExist) {
			return
		}
		if err != nil {
			yield(metrics.Record{}, err)
			return
		}
		defer file.Close()
		diagnoses := ReadDiagnoses(path)
		for reader, first := bufio.NewReader(storedReader(file)), 1; ; first += recordsPerBatch {
			lines, readErr := readLines(reader, recordsPerBatch)
			for i, line := range parseLines(lines) {
				for _, r := range line.records {
					if !yield(r.WithDiagnoses(diagnoses), nil) {
						return
					}
				}
				if line.err != nil {
					yield(metrics.Record{}, withLineNumber(line.err, first+i))
					return
				}
			}
			if readErr != nil {
				if !errors.Is(readErr, io.EOF) {
					yield(metrics.Record{}, fmt.Errorf("read line %d: %w", first+len(lines), readErr))
				}
				return
			}
		}
	}
}

// openRecords opens the records of a campaign's folder, or a records file that the user chose.
func openRecords(path string) (*os.File, error) {
	if records := RecordsPath(path); records != path {
		return OpenFile(path, RecordsFile)
	}
	return os.Open(path)
}

// RecordsPath returns the path of the records of a campaign's folder. Other paths are those of records files.
func RecordsPath(path string) string {
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return filepath.Join(path, RecordsFile)
	}
	return path
}

// withLineNumber corrects the error of a line that was parsed alone.
func withLineNumber(err error, number int) error {
	var truncated *metrics.TruncatedError
	var invalid *metrics.LineError
	switch {
	case errors.As(err, &truncated):
		truncated.Line = number
	case errors.As(err, &invalid):
		invalid.Line = number
	}
	return err
}

// readLines returns up to n lines. With io.EOF the last one may lack its end.
func readLines(reader *bufio.Reader, n int) ([][]byte, error) {
	var lines [][]byte
	for range n {
		line, err := bounded.Line(reader, bounded.MaxRecord)
		if err != nil && !errors.Is(err, io.EOF) {
			return lines, err
		}
		lines = append(lines, line)
		if err != nil {
			return lines, err
		}
	}
	return lines, nil
}

// parsedLine has no record if the line is empty.
type parsedLine struct {
	records []metrics.Record
	err     error
}

// parseLines uses all processors, because parsing takes most of the time of reading a long campaign.
func parseLines(lines [][]byte) []parsedLine {
	parsed := make([]parsedLine, len(lines))
	workers := runtime.GOMAXPROCS(0)
	var running sync.WaitGroup
	for worker := range workers {
		running.Go(func() {
			for i := worker; i < len(lines); i += workers {
				parsed[i].records, parsed[i].err = metrics.ReadRecords(bytes.NewReader(lines[i]))
			}
		})
	}
	running.Wait()
	return parsed
}
