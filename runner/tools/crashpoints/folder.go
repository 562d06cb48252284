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
	"slices"
	"time"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/disk/simdisk/drive"
	"chaosctl/internal/files/private"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/secret"
	"chaosctl/internal/input/textfile"
	"chaosctl/metrics/history"
	"chaosctl/runner"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/tools/crashpoints/crashnode"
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
	Life       crashnode.Life
}

// HasRecording reports whether the run can be repeated.
func (t Task) HasRecording() bool {
	_, err := os.Stat(filepath.Join(t.Dir, recordingFile))
	return err == nil
}

// Store writes the task into its folder, without the credentials of its plan.
func (t Task) Store(p *runner.Plan) error {
	public := *p
	public.Campaign = t.Campaign
	t.Campaign = public.Public()
	return writeJSON(filepath.Join(t.Dir, taskFile), t)
}

// Store writes the report into its folder.
func (r Report) Store() error { return writeJSON(filepath.Join(r.Dir, crashplan.ReportFile), r) }

func writeJSON(path string, value any) error {
	text, err := json.MarshalIndent(value, "", "  ")
	if err != nil {
		return err
	}
	return private.WriteFile(path, append(text, '\n'))
}

// Open returns the task that repeats a stored run.
func Open(dir string) (t Task, err error) {
	text, err := textfile.Read(filepath.Join(dir, taskFile), maxTaskFile)
	if err == nil {
		err = json.Unmarshal([]byte(text), &t)
	}
	if err == nil {
		_, err = os.Stat(filepath.Join(dir, recordingFile))
	}
	if err != nil && len(t.Campaign.SecretSources)+len(t.Campaign.CredentialSources) > 0 {
		return t, fmt.Errorf("%s has no recording, because the disk of the node may hold secrets: record it again with --seed %v", dir, t.Campaign.Seed)
	}
	if err != nil {
		return t, fmt.Errorf("%s is no folder of chaosctl crash-points: %w", dir, err)
	}
	t.Dir, err = filepath.Abs(dir)
	t.IsRepeat, t.Campaign.Dir = true, t.Dir
	return t, err
}

// writeRecording stores nothing if the disk may hold a secret, because a disk cannot be redacted. Most applications have a password for
// their tests, so an undeclared credential must be found on the disk.
func writeRecording(t Task, r recording) error {
	var encoded, content bytes.Buffer
	if err := history.Encode(&encoded, history.CycleInfo{Cycle: 1}, &r.History); err != nil {
		return err
	}
	if err := gob.NewEncoder(&content).Encode(storedRecording{r.Disk, encoded.Bytes(), r.Ready, r.Operations, r.Model, r.Life}); err != nil {
		return err
	}
	isOnDisk := func(value string) bool {
		return len(value) >= secret.MinSearched && bytes.Contains(content.Bytes(), []byte(value))
	}
	if len(t.Campaign.SecretSources) > 0 || slices.ContainsFunc(t.Campaign.Credentials().Searched, isOnDisk) {
		return nil
	}
	file, err := private.OpenFile(filepath.Join(t.Dir, recordingFile), os.O_WRONLY|os.O_TRUNC)
	if err != nil {
		return err
	}
	packed, _ := gzip.NewWriterLevel(file, gzip.BestSpeed) // the level is valid
	_, err = content.WriteTo(packed)
	return errors.Join(err, packed.Close(), file.Close())
}

// restore gives a test the stored recording. The workload runs again, so that the adapter learns the keys.
func restore(ctx context.Context, test *crashnode.Test, recorded recording) error {
	load := crashnode.Load{Most: len(recorded.History.Operations), WantsMore: func(int) bool { return true }}
	err := test.Record(ctx, load, func(int) *crashnode.Load { return nil })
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
