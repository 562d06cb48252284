package reports

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"chaosctl/internal/input/faultexpr"
	"chaosctl/internal/input/secret"
	"chaosctl/metrics"
)

// StoredRun is the content of a stored campaign, without its histories.
type StoredRun struct {
	Path         string           // a campaign's folder or a records file
	Records      []metrics.Record // in the order of the file
	ReadError    error            // why the records after these could not be read
	Facts        metrics.CampaignInfo
	PlannedKnown bool                    // whether the planned number of cycles is known
	Test         *metrics.SequentialTest // the test that could end the campaign early; nil without one
	Targets      *metrics.TargetSummary  // of a search, which no history has; nil if unknown

	recordedID            string // of the campaign; empty if unknown
	firstCycle, lastCycle int    // that were planned for each fault; 0 if unknown
}

// CheckOrigin returns an error if a record belongs to another campaign, or to a cycle that was not planned.
func (r StoredRun) CheckOrigin(record metrics.Record) error {
	switch {
	case record.Schema == "": // by an earlier harness
	case r.recordedID != "" && record.Campaign != r.recordedID:
		return fmt.Errorf("the cycle belongs to campaign %q, not %q", record.Campaign, r.recordedID)
	case record.Purpose == metrics.ForRegression: // it may come on top of the planned ones
	case r.lastCycle > 0 && (record.Cycle < r.firstCycle || record.Cycle > r.lastCycle):
		return fmt.Errorf("only cycles %d to %d were planned", r.firstCycle, r.lastCycle)
	}
	return nil
}

// DescribeMissingPlan returns why the planned number of cycles is unknown.
func (r StoredRun) DescribeMissingPlan() string {
	for _, name := range []string{SummaryFile, CampaignFile} {
		if _, err := os.Lstat(filepath.Join(r.Path, name)); err == nil {
			return name + " does not say how many cycles were planned"
		}
	}
	return fmt.Sprintf("without %s and %s, the planned number of cycles is unknown", SummaryFile, CampaignFile)
}

// ReadRun reads a campaign's folder or a single records file. Missing files leave their fields
// empty. The error wraps fs.ErrNotExist if the path does not exist.
func ReadRun(path string) (StoredRun, error) {
	run := StoredRun{Path: path, Facts: metrics.CampaignInfo{ID: filepath.Base(filepath.Clean(path))}}
	info, err := os.Stat(path)
	if err != nil {
		return run, fmt.Errorf("read the run: %w", err)
	}
	err = run.readRecords()
	if !info.IsDir() || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return run, err
	}
	err = run.readFacts()
	return run, err
}

// ReadRunFacts reads the same as ReadRun, but without the records.
func ReadRunFacts(path string) (StoredRun, error) {
	run := StoredRun{Path: path, Facts: metrics.CampaignInfo{ID: filepath.Base(filepath.Clean(path))}}
	info, err := os.Stat(path)
	if err != nil {
		return run, fmt.Errorf("read the run: %w", err)
	}
	if info.IsDir() {
		err = run.readFacts()
	}
	return run, err
}

func (r *StoredRun) readRecords() error {
	file, err := openRecords(r.Path)
	if err != nil {
		return fmt.Errorf("open the records: %w", err)
	}
	defer file.Close()
	r.Records, err = metrics.ReadRecords(storedReader(file))
	diagnoses := ReadDiagnoses(r.Path)
	for i, record := range r.Records {
		r.Records[i] = record.WithDiagnoses(diagnoses)
	}
	if err != nil {
		r.ReadError = fmt.Errorf("%s: %w", filepath.Base(RecordsPath(r.Path)), err)
	}
	return nil
}

// unnamedSystem is the system of settings that name none.
const unnamedSystem = "ai-memory"

// storedConfig are the settings of a campaign that its summary depends on.
type storedConfig struct {
	ID           string   `json:"id"`
	System       string   `json:"system"`
	Version      string   `json:"system_version"`
	Faults       []string `json:"faults"`
	First        int      `json:"first"`
	Cycles       int      `json:"cycles"`
	For          int64    `json:"for"`
	StopWhen     string   `json:"stop_when"`
	SeedLoss     bool     `json:"seed_loss"`
	ControlsLoss bool     `json:"controls_loss"`
	Gates        []string `json:"gates"`
	Search       *struct {
		Replayed []string `json:"replayed"`
		Without  []string `json:"without"`
		Trusted  []string `json:"trusted"`
		Waived   []string `json:"waived"`
	} `json:"search"`
	Known []metrics.KnownFailure `json:"known"`
}

// withWritten completes the settings of a summary by those that only CampaignFile has, if this user can read it.
func withWritten(config, settings json.RawMessage) json.RawMessage {
	var all map[string]json.RawMessage
	_, written := secret.SplitStored(settings)
	if len(written) == 0 || json.Unmarshal(config, &all) != nil {
		return config
	}
	maps.Copy(written, all)
	completed, _ := json.Marshal(written) // it came from JSON
	return completed
}

// readFacts reads the settings from the summary, or from CampaignFile if there is no summary yet.
func (r *StoredRun) readFacts() error {
	var s storedSummary
	err := readJSON(r.Path, SummaryFile, &s)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	var settings json.RawMessage
	switch err := ReadCampaign(r.Path, &settings); {
	case errors.Is(err, metrics.ErrSchema), len(s.Config) == 0 && err != nil && !errors.Is(err, fs.ErrNotExist):
		return err
	case len(s.Config) == 0:
		s.Config = settings
	}
	var config storedConfig
	if len(s.Config) > 0 {
		if err := json.Unmarshal(s.Config, &config); err != nil {
			return fmt.Errorf("read the settings of %s: %w", r.Path, err)
		}
		r.Facts.Config = secret.PublicStored(withWritten(s.Config, settings))
		r.Facts.Service = metrics.Service{Name: cmp.Or(config.System, unnamedSystem), Version: config.Version}
	}
	if r.recordedID = cmp.Or(string(s.CampaignID), config.ID); r.recordedID != "" {
		r.Facts.ID = r.recordedID
	}
	if config.Cycles > 0 {
		r.firstCycle = max(config.First, 1)
		r.lastCycle = r.firstCycle + config.Cycles - 1
	}
	r.Facts.Ref, r.Facts.Stopped, r.Facts.SeededLoss = string(s.Ref), s.Stopped, s.SeededLoss
	r.Facts.StartedAt, r.Facts.EndedAt = s.StartedAt.Time, s.CompletedAt.Time
	r.Facts.Duration = time.Duration(s.DurationS * float64(time.Second))
	r.Facts.Program = string(s.Program)
	r.Facts.Replay = s.Replay
	r.Facts.Regressions = s.Regressions
	r.Facts.Unconfirmed = s.Unconfirmed
	r.Targets = s.targets()
	r.Facts.Reproduced = s.reproduced(r.Path)
	if config.SeedLoss && s.SeededLoss == nil {
		r.Facts.SeededLoss = &metrics.SeededLoss{Reason: "the run has no result for it"}
	}
	r.Facts.LossControl = s.LossControl
	if config.ControlsLoss && s.Schema == "" && slices.ContainsFunc(r.Records, metrics.NeedsLossControl) {
		r.Facts.LossControl = &metrics.SeededLoss{Reason: "the campaign has ended without the result of its control: continue it with --resume"}
	}
	r.Facts.Faults, r.Facts.Planned = config.Faults, config.Cycles*len(config.Faults)
	for _, record := range r.Records {
		if record.Purpose == metrics.ForRegression {
			r.Facts.Planned++
		}
	}
	isSchedule := func(text string) bool {
		parts := faultexpr.Split(text)
		return len(parts) > 1 || len(parts[0].Waits) > 0
	}
	if config.For > 0 || slices.ContainsFunc(config.Faults, isSchedule) { // the records have their names
		r.Facts.Faults = nil
	}
	if config.Search != nil && config.Search.Replayed == nil {
		r.Facts.Offered = config.Faults
		r.Facts.Without = config.Search.Without
		r.Facts.Trusted = config.Search.Trusted
		r.Facts.Waived = config.Search.Waived
	}
	r.Facts.Known = config.Known
	if config.For > 0 {
		r.Facts.Planned = 0
	}
	if s.Schema != "" {
		r.Facts.Planned = s.Planned
	}
	r.PlannedKnown = r.Facts.Planned > 0
	for _, text := range config.Gates {
		gate, err := metrics.ParseGate(text)
		if err != nil {
			return fmt.Errorf("read the settings of %s: %w", r.Path, err)
		}
		r.Facts.Gates = append(r.Facts.Gates, gate)
	}
	if test, err := metrics.ParseSequentialTest(config.StopWhen); err == nil {
		test.First = config.First
		r.Test = &test
	}
	return nil
}
