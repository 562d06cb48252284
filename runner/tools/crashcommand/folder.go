package crashcommand

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/cluster/hook/confine"
	"chaosctl/internal/files/private"
	"chaosctl/metrics"
	"chaosctl/reports"
	"chaosctl/runner/crashplan"
	"chaosctl/runner/tools/journal"
)

const (
	runsFolder = "crash-points"
	inputFile  = "stdin"
	// MaxInput bounds the standard input of a command.
	MaxInput  = 64 << 20
	maxReport = 1 << 30
)

// Resolve returns an absolute path without links. Its end need not exist.
func Resolve(path string) string {
	if dir, err := unix.Getwd(); err == nil && !filepath.IsAbs(path) {
		path = filepath.Join(dir, path)
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		return resolved
	}
	if path = filepath.Clean(path); path == filepath.Dir(path) {
		return path
	}
	return filepath.Join(Resolve(filepath.Dir(path)), filepath.Base(path))
}

// Prepare creates the folder of the results. Out and id may be empty. Only out can lead into the user's folder.
func (t *Task) Prepare(out, id string) (err error) {
	if out != "" {
		out = filepath.Join(Resolve(out), runsFolder)
	}
	temporary := []string{Resolve(os.TempDir()), Resolve("/tmp"), Resolve("/var/tmp")}
	i := slices.IndexFunc(temporary, func(dir string) bool { return !confine.Contains(t.Source, dir) && unix.Access(dir, unix.W_OK) == nil })
	if i < 0 {
		return fmt.Errorf("cannot test in %s: set TMPDIR to a folder outside it", t.Source)
	}
	t.TempDir = temporary[i]
	if out == "" {
		if out, err = t.defaultOut(); err != nil {
			return err
		}
	}
	if err := private.MkdirAll(out, 0o755); err != nil {
		return err
	}
	for at := time.Now().UTC(); ; at = at.Add(time.Second) {
		t.Dir = filepath.Join(out, cmp.Or(id, fmt.Sprintf("%s-%.4s", at.Format("20060102T150405Z"), t.Seed)))
		err := os.Mkdir(t.Dir, 0o755)
		if err == nil {
			private.Give(t.Dir)
		}
		if id != "" || !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
}

func (t *Task) defaultOut() (string, error) {
	if cache, err := os.UserCacheDir(); err == nil {
		out := Resolve(filepath.Join(cache, "chaosctl", runsFolder))
		if !confine.Contains(t.Source, out) && os.MkdirAll(out, 0o700) == nil && unix.Access(out, unix.W_OK) == nil {
			return out, nil
		}
	}
	return os.MkdirTemp(t.TempDir, "chaosctl-results-")
}

// Store writes the report and its records into its folder. If that fails, the journal stays.
func (r *Report) Store() error {
	text, err := json.MarshalIndent(r, "", "  ")
	var records bytes.Buffer
	for _, record := range r.Records() {
		err = errors.Join(err, json.NewEncoder(&records).Encode(record))
	}
	err = errors.Join(err,
		private.WriteFile(filepath.Join(r.Dir, crashplan.ReportFile), append(text, '\n')),
		os.WriteFile(filepath.Join(r.Dir, reports.RecordsFile), records.Bytes(), 0o644),
		reports.WriteSummary(r.Dir, r.Summarize()))
	private.GiveAll(r.Dir)
	if err != nil {
		return err
	}
	return journal.Remove(r.Dir)
}

// Open returns false unless a path is the folder or the report of a command's sweep.
func Open(path string) (*Report, bool) {
	if filepath.Base(path) == crashplan.ReportFile {
		path = filepath.Dir(path)
	}
	if r, isUnfinished := OpenUnfinished(path); isUnfinished {
		return r, true
	}
	var r Report
	text, err := readFile(path, crashplan.ReportFile, maxReport)
	if err != nil || json.Unmarshal(text, &r) != nil || len(r.Command) == 0 {
		return nil, false
	}
	r.Dir = Resolve(path)
	return &r, true
}

// Repeat returns the task that sweeps the present content of the user's folder. It tries all points, because a fix makes other calls.
func (r *Report) Repeat() (Task, error) {
	t := Task{Settings: r.Settings}
	t.Source = Resolve(t.Source)
	for _, p := range r.Points {
		if p.Verdict == metrics.Fail {
			t.Suspects = append(t.Suspects, p.Address)
		}
	}
	var err error
	if t.Input, err = readFile(r.Dir, inputFile, MaxInput); errors.Is(err, fs.ErrNotExist) {
		err = nil
	}
	return t, err
}

func readFile(dir, name string, limit int64) ([]byte, error) {
	file, err := reports.OpenFile(dir, name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, limit))
}
