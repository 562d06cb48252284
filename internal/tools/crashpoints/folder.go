package crashpoints

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/gob"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/textfile"
	"chaosctl/internal/runner/crashplan"
	"chaosctl/internal/runner/cycle"
	"chaosctl/internal/sys/durable"
	"chaosctl/internal/sys/simdisk/drive"
	"chaosctl/metrics/history"
)

// The files of a run.
const (
	taskFile      = "settings.json"
	recordingFile = "recording.gob.gz"
)

const maxTaskFile = 16 << 20

// maxRecording bounds what is unpacked. It is more than a drive records.
const maxRecording = 4 << 30

type storedRecording struct {
	Disk       drive.Recording
	History    []byte // as written by history.Encode
	Ready      time.Duration
	Operations []timedOperation
	Model      durable.Recording
	Life       cycle.Life
}

// KeepsRecording reports whether the run can be repeated. A disk image cannot be redacted, so a run with secrets stores none.
func (t Task) KeepsRecording() bool { return len(t.Campaign.SecretSources) == 0 }

// Store writes the task into its folder.
func (t Task) Store() error { return writeJSON(filepath.Join(t.Dir, taskFile), t) }

// Store writes the report into its folder.
func (r Report) Store() error { return writeJSON(filepath.Join(r.Dir, crashplan.ReportFile), r) }

func writeJSON(path string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return os.WriteFile(path, append(text, '\n'), 0o644)
}

// Open returns the task that repeats a stored run.
func Open(dir string) (t Task, err error) {
	text, err := textfile.Read(filepath.Join(dir, taskFile), maxTaskFile)
	if err == nil {
		err = json.Unmarshal([]byte(text), &t)
	}
	if err == nil && !t.KeepsRecording() {
		return t, fmt.Errorf("%s has no recording, because the disk of the node may hold secret vars: record it again with --seed %v", dir, t.Campaign.Seed)
	}
	if err == nil {
		_, err = os.Stat(filepath.Join(dir, recordingFile))
	}
	if err != nil {
		return t, fmt.Errorf("%s is no folder of chaosctl crash-points: %w", dir, err)
	}
	t.Dir, err = filepath.Abs(dir)
	t.IsRepeat, t.Campaign.Dir = true, t.Dir
	return t, err
}

func writeRecording(dir string, r recording) error {
	var encoded bytes.Buffer
	if err := history.Encode(&encoded, history.CycleInfo{Cycle: 1}, &r.History); err != nil {
		return err
	}
	file, err := os.Create(filepath.Join(dir, recordingFile))
	if err != nil {
		return err
	}
	packed, _ := gzip.NewWriterLevel(file, gzip.BestSpeed) // the level is valid
	stored := storedRecording{r.Disk, encoded.Bytes(), r.Ready, r.Operations, r.Model, r.Life}
	return errors.Join(gob.NewEncoder(packed).Encode(stored), packed.Close(), file.Close())
}

// restore gives a test the stored recording. The workload runs again, so that the adapter learns the keys.
func restore(ctx context.Context, test *cycle.CrashTest, recorded recording) error {
	load := cycle.Load{Most: len(recorded.History.Operations), WantsMore: func(int) bool { return true }}
	err := test.Record(ctx, load, func(int) *cycle.Load { return nil })
	test.Recording = recorded.Recording
	return err
}

func readRecording(dir string) (*recording, error) {
	r := &recording{}
	file, err := os.Open(filepath.Join(dir, recordingFile))
	if err != nil {
		return r, err
	}
	defer file.Close()
	var stored storedRecording
	packed, err := gzip.NewReader(file)
	if err == nil {
		err = gob.NewDecoder(&bounded.Reader{In: packed, What: "the recording", Limit: maxRecording}).Decode(&stored)
	}
	if err == nil {
		_, r.History, err = history.Decode(bytes.NewReader(stored.History))
	}
	if err != nil {
		return r, fmt.Errorf("%s is damaged: %w", file.Name(), err)
	}
	r.Disk = stored.Disk
	r.Model = stored.Model
	r.Life = stored.Life
	r.Ready = stored.Ready
	r.Operations = stored.Operations
	return r, nil
}
