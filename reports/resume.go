package reports

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/storedfile"
	"chaosctl/metrics"
)

// InterruptedFile is the name of the file with the records of spoiled cycles that ran again.
const InterruptedFile = "chaos-report.interrupted.jsonl"

// formerSummaryFile has a summary of an older format after its campaign was resumed.
const formerSummaryFile = "campaign-summary.before-upgrade.json"

// PrepareResume removes what a resumed campaign replaces: the summary, an incomplete last line of the records, and
// spoiled cycles, whose records move to InterruptedFile. Other lines stay as they are.
// It changes nothing if a file has a newer format, and it keeps a summary in an older format under another name.
func PrepareResume(dir string) error {
	summary, _ := ReadText(dir, SummaryFile) // a damaged one is replaced
	if _, err := storedfile.Document(summary); err != nil {
		return fmt.Errorf("read %s: %w", filepath.Join(dir, SummaryFile), err)
	}
	if err := removeUnfinished(dir); err != nil {
		return err
	}
	if err := setAsideUnfinishedHistories(dir); err != nil {
		return err
	}
	if storedfile.IsOld(summary) {
		return os.Rename(filepath.Join(dir, SummaryFile), filepath.Join(dir, formerSummaryFile))
	}
	if err := os.Remove(filepath.Join(dir, SummaryFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("remove the earlier summary: %w", err)
	}
	return nil
}

// setAsideUnfinishedHistories renames the histories of cycles that will run again. The new history need not replace the old one: a
// search gives the cycle another schedule, and the label of a fault may have changed.
func setAsideUnfinishedHistories(dir string) error {
	type cycleID struct {
		spec  string
		cycle int
	}
	finished := map[cycleID]bool{}
	for r, err := range Records(dir) {
		if err != nil {
			return err
		}
		finished[cycleID{r.FaultSpec, r.Cycle}] = true
	}
	files, err := HistoryFiles(dir)
	if err != nil {
		return err
	}
	for _, file := range files {
		if info, err := ReadHistoryInfo(file); err == nil && !finished[cycleID{info.FaultSpec, info.Cycle}] {
			if err := os.Rename(file, fmt.Sprintf("%s.interrupted-%d", file, info.StartedAt.UnixMilli())); err != nil {
				return err
			}
		}
	}
	return nil
}

func removeUnfinished(dir string) error {
	path := filepath.Join(dir, RecordsFile)
	records, err := OpenFile(dir, RecordsFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer records.Close()
	return createAtomically(path, publicMode, func(w io.Writer) error {
		interrupted, err := copyFinished(w, records)
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		return appendToFile(filepath.Join(dir, InterruptedFile), interrupted)
	})
}

// copyFinished copies the lines of finished cycles and returns those of spoiled ones. It drops an
// incomplete last line.
func copyFinished(out io.Writer, records io.Reader) (interrupted []byte, err error) {
	finished := bufio.NewWriter(out)
	for lines := bufio.NewReader(storedReader(records)); ; {
		line, err := bounded.Line(lines, bounded.MaxRecord)
		if errors.Is(err, io.EOF) && json.Valid(line) { // an editor has removed the last line end
			line, err = append(line, '\n'), nil
		}
		if errors.Is(err, io.EOF) {
			return interrupted, finished.Flush()
		}
		if err != nil {
			return nil, err
		}
		parsed, err := metrics.ReadRecords(bytes.NewReader(line))
		if err != nil {
			return nil, err
		}
		if len(parsed) == 1 && parsed[0].IsSpoiled() {
			interrupted = append(interrupted, line...)
		} else if _, err := finished.Write(line); err != nil {
			return nil, err
		}
	}
}

func appendToFile(path string, text []byte) error {
	if len(text) == 0 {
		return nil
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		return err
	}
	_, err = file.Write(text)
	return errors.Join(err, file.Sync(), file.Close())
}
