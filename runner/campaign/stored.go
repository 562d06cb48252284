package campaign

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/storedfile"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/reports"
	"chaosctl/runner"
	"chaosctl/runner/catalog"
	"chaosctl/runner/schedule"
)

// storedCampaign is the content of reports.CampaignFile.
type storedCampaign struct {
	runner.Campaign
	StartedAt time.Time `json:"started_at"`
	Phases    int       `json:"phases,omitempty"` // of a release gate, whose last phase is the campaign
	Workers   workers   `json:"workers,omitzero"`

	SystemFile string `json:"system_file,omitempty"`
}

// Open returns the plan of a stored campaign. Running it resumes the campaign. Its plug-ins must be unchanged, or be in one of the user's
// folders. The user's Set may supply its secrets.
func Open(r runner.Registry, dir string, user Request) (*Plan, error) {
	if err := r.Validate(); err != nil {
		return nil, asInputErrors(err)
	}
	stored, err := readCampaign(dir)
	if err != nil {
		return nil, err
	}
	if stored.Campaign, err = stored.withSecrets(user); err != nil {
		return nil, asInputErrors(err)
	}
	return stored.plan(r, user.Plugins)
}

// OpenToPack is Open for a caller that runs nothing. A credential that it cannot read keeps its placeholder.
func OpenToPack(r runner.Registry, dir string, plugins []string) (*Plan, error) {
	stored, err := readCampaign(dir)
	if err != nil {
		return nil, err
	}
	stored.Campaign, _ = stored.withSecrets(Request{}) // the logs are redacted already
	if stored.Secrets, err = stored.SecretSources.Read(); err != nil {
		return nil, asInputErrors(err)
	}
	return stored.plan(r, plugins)
}

func (s storedCampaign) plan(r runner.Registry, plugins []string) (_ *Plan, err error) {
	var warnings []error
	if s.Plugins, warnings, err = catalog.LocatePlugins(context.Background(), s.Plugins, plugins); err != nil {
		return nil, err
	}
	plan, err := catalog.Plan(r, s.Campaign)
	if err != nil {
		return nil, err
	}
	warnings = append(warnings, catalog.Warnings(s.Campaign)...)
	return &Plan{
		Plan: plan, Warnings: warnings, Phases: s.Phases,
		startedAt: s.StartedAt, isStored: true, workers: s.Workers, systemFile: s.SystemFile,
	}, nil
}

func readCampaign(dir string) (storedCampaign, error) {
	var stored storedCampaign
	absolute, err := filepath.Abs(dir)
	if err != nil {
		return stored, inputError("%w", err)
	}
	var settings json.RawMessage
	err = reports.ReadCampaign(absolute, &settings)
	if errors.Is(err, fs.ErrNotExist) {
		return stored, inputError("%s is not a campaign's folder: it has no %s", dir, reports.CampaignFile)
	}
	if err != nil {
		return stored, inputError("%w", err)
	}
	if err := stored.decode(settings); err != nil {
		return stored, inputError("read %s: %w", filepath.Join(absolute, reports.CampaignFile), err)
	}
	stored.Dir = absolute
	return stored, nil
}

// decode refuses unknown settings and missing guarantees, because a campaign that ran without them could pass by mistake.
func (s *storedCampaign) decode(settings []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(settings))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(s); err != nil {
		if name, found := strings.CutPrefix(err.Error(), "json: unknown field "); found {
			return fmt.Errorf("unknown setting %s: correct it, or use the version of chaosctl that wrote the file", name)
		}
		return err
	}
	var required struct {
		Guarantees *struct{} `json:"guarantees"`
	}
	if json.Unmarshal(settings, &required) != nil || required.Guarantees == nil {
		return errors.New(`the setting "guarantees" is missing`)
	}
	return nil
}

// folderTime is the layout of times in the names of replays and trials.
const folderTime = "20060102T150405.000Z"

// Replay returns a plan that repeats one cycle of a stored campaign after those before it on its cluster, in a folder within its
// own. The fault may be empty if the campaign has only one, or is a search.
func (p *Plan) Replay(fault string, cycle int) (*Plan, error) {
	if last := p.First + p.Cycles - 1; (cycle < p.First || cycle > last) && !isGenerated(p.Dir, cycle) {
		return nil, inputError("--cycle: %d must be from %d to %d", cycle, p.First, last)
	}
	c, err := p.replaySettings(fault, cycle)
	if err != nil {
		return nil, err
	}
	c.SeedLoss, c.StopWhen, c.Gates = false, "", nil
	c.ControlsLoss = false
	c.Repeat = nil
	c.Regressions = nil
	c.OnlyRegressions = false
	c.Sweep = nil
	c.ID = fmt.Sprintf("%s-replay-c%d-%s", p.ID, cycle, time.Now().UTC().Format(folderTime))
	c.Dir = filepath.Join(p.Dir, replaysFolder, c.ID)
	plan, err := runner.NewPlan(p.Registry, c)
	if err != nil {
		return nil, err
	}
	return &Plan{Plan: plan, systemFile: p.systemFile}, nil
}

func (p *Plan) replaySettings(fault string, cycle int) (runner.Campaign, error) {
	if p.Search != nil || isGenerated(p.Dir, cycle) {
		return p.replaySearch(cycle)
	}
	i, err := p.findSchedule(fault)
	if err != nil {
		return runner.Campaign{}, err
	}
	c := p.Campaign
	c.Faults, c.First, c.Cycles, c.Parallel = c.Faults[i:i+1], cycle, 1, 1
	record := recordOf(p.Dir, p.Schedules[i].String(), cycle)
	c.Attempt, c.Replayed = max(record.Attempts, 1), nil
	if len(record.PrecededBy) > 0 {
		c.Replayed = append(record.PrecededBy, history.Attempt{Cycle: cycle, Attempt: c.Attempt})
		c.First, c.For, c.FailFast = c.Replayed[0].Cycle, 0, false
		c.Cycles = cycle - c.First + 1
	}
	c.Drawn = drawnIn(p.Dir, p.Schedules[i].String(), c.First, cycle)
	return c, nil
}

// drawnIn returns the parameters that faults drew in some cycles of a schedule, or of a search.
func drawnIn(dir, fault string, first, last int) map[string]map[string]string {
	drawn := map[string]map[string]string{}
	for r, err := range reports.Records(dir) {
		if err != nil {
			break // after SIGKILL, the last line may be incomplete
		}
		for _, w := range r.FaultWindows {
			if w.Drawn != nil && first <= r.Cycle && r.Cycle <= last && (r.Generated || r.FaultSpec == fault) {
				drawn[w.ID] = w.Drawn
			}
		}
	}
	return drawn
}

// findSchedule returns the index of the schedule that a text means, or else meant before the settings were migrated.
func (p *Plan) findSchedule(text string) (int, error) {
	switch {
	case text == "" && len(p.Schedules) == 1:
		return 0, nil
	case text == "":
		return 0, inputError("the campaign has several faults: choose one of %v with --fault", p.Schedules)
	}
	wanted, err := schedule.Parse(p.Registry.Faults, text)
	former, _ := schedule.Parse(p.Registry.Faults, storedfile.Fault(text)) // an invalid one matches nothing
	for _, meant := range []schedule.Schedule{wanted, former} {
		if i := slices.IndexFunc(p.Schedules, func(s schedule.Schedule) bool { return s.String() == meant.String() }); i >= 0 && err == nil {
			return i, nil
		}
	}
	hasName := func(s schedule.Schedule) bool { return s.Name == text }
	if i := slices.IndexFunc(p.Schedules, hasName); i >= 0 && !slices.ContainsFunc(p.Schedules[i+1:], hasName) {
		return i, nil
	}
	return 0, cmp.Or(err, inputError("--fault: the campaign has no fault %v; it has %v", wanted, p.Schedules))
}

// isGenerated reports whether a cycle belongs to a search or repeats a failure. Its number is then unique.
func isGenerated(dir string, cycle int) bool {
	for r, err := range reports.Records(dir) {
		if err == nil && r.Cycle == cycle {
			return r.Generated
		}
	}
	return false
}

// recordOf returns the record of a cycle, or an empty one.
func recordOf(dir, fault string, cycle int) metrics.Record {
	for r, err := range reports.Records(dir) {
		if err != nil {
			break // after SIGKILL, the last line may be incomplete
		}
		if r.Cycle == cycle && r.FaultSpec == fault {
			return r
		}
	}
	return metrics.Record{}
}
