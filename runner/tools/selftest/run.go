package selftest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"chaosctl/internal/stdlib/buildinfo"
	"chaosctl/metrics"
	"chaosctl/runner"
	"chaosctl/runner/campaign"
	"chaosctl/runner/cycle"
	"chaosctl/runner/event"
)

// Program is the name of the program with all mutants. The name of a link to it selects one: see server/mutant.
const Program = "ai-memory-mutant"

// File has the result, in the folder of the test.
const File = "selftest.json"

// Test holds the settings of a self-test.
type Test struct {
	Registry runner.Registry
	Request  campaign.Request // of all campaigns
	Base     *campaign.Plan   // its folder holds theirs
	Mutants  []Mutant
	Program  string // with the mutants, an absolute path
	Seeds    int    // campaigns per mutant
	Healthy  *campaign.Plan
}

// Options connect a test to its caller.
type Options struct {
	Begin    func() // called once the folder is locked
	Handle   func(event.Event)
	Detected func(Detection) // called after the campaigns of each mutant
	Stop     <-chan struct{}
}

// Report is the content of File.
type Report struct {
	Result
	Schema    string `json:"schema"`
	WrittenBy string `json:"written_by"`
}

// Run runs all campaigns in a new folder and stores the result. It returns a reason if it ended early.
func (t Test) Run(ctx context.Context, o Options) (r Report, stopReason *event.StopReason, err error) {
	lock, err := campaign.CreateFolder(t.Base.Dir)
	if err != nil {
		return r, nil, err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	o.Begin()
	r = Report{Schema: metrics.Schema, WrittenBy: buildinfo.Writer()}
	r.Healthy.FalsePositiveRateUpper = 1 // until a healthy cycle has run
	if r.Result, stopReason, err = t.runCampaigns(ctx, o); err != nil {
		return r, nil, err
	}
	r.Evaluate(len(t.Mutants), t.Healthy.Cycles)
	text, err := json.MarshalIndent(r, "", "  ")
	if err == nil {
		err = os.WriteFile(filepath.Join(t.Base.Dir, File), append(text, '\n'), 0o644)
	}
	if err != nil {
		return r, nil, &campaign.StoreError{Err: err}
	}
	return r, stopReason, nil
}

// runCampaigns runs one campaign after the other. It returns early with a reason if no further campaign may
// run.
func (t Test) runCampaigns(
	ctx context.Context, o Options,
) (result Result, stopReason *event.StopReason, err error) {
	for _, m := range t.Mutants {
		binary, err := t.linkMutant(m)
		if err != nil {
			return result, nil, err
		}
		var campaigns []Campaign
		for number := range t.Seeds {
			plan, err := t.mutantPlan(ctx, m, binary, number)
			if err != nil {
				return result, nil, err
			}
			campaign, stopped, err := t.catch(ctx, m, plan, o, o.Stop)
			if err != nil {
				return result, nil, err
			}
			campaigns, stopReason = append(campaigns, campaign), stopped
			if stopped != nil {
				break
			}
		}
		d := NewDetection(m, campaigns)
		result.Mutants = append(result.Mutants, d)
		o.Detected(d)
		if stopReason != nil {
			return result, stopReason, nil
		}
	}
	records, campaign, err := t.runCampaign(ctx, t.Healthy, o, o.Stop, func(metrics.Record) {})
	if err != nil {
		return result, nil, err
	}
	result.Healthy = EvaluateControl(campaign.Summary.Verdict, records)
	if campaign.StopReason != nil {
		result.Healthy.Stopped = campaign.StopReason.Message
	}
	if endsSelftest(campaign.StopReason) {
		stopReason = campaign.StopReason
	}
	return result, stopReason, nil
}

// catch runs a campaign until it has caught the mutant. It returns a reason if no further campaign may run.
func (t Test) catch(
	ctx context.Context, m Mutant, c *campaign.Plan, o Options, stop <-chan struct{},
) (Campaign, *event.StopReason, error) {
	caught, finished, end := make(chan struct{}), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(end)
		select {
		case <-caught:
		case <-stop:
		case <-finished:
		}
	}()
	started, seconds := time.Now(), 0.0
	records, result, err := t.runCampaign(ctx, c, o, end, func(r metrics.Record) {
		if seconds == 0 && m.Catches(r) {
			seconds = time.Since(started).Seconds()
			close(caught)
		}
	})
	close(finished)
	campaign := EvaluateCampaign(m, records)
	campaign.Seed, campaign.Seconds = c.Seed.String(), seconds
	if campaign.Caught || result.StopReason == nil {
		return campaign, nil, err
	}
	campaign.Stopped = result.StopReason.Message
	if endsSelftest(result.StopReason) {
		return campaign, result.StopReason, err
	}
	return campaign, nil, err
}

func endsSelftest(s *event.StopReason) bool {
	return s != nil && (s.Code == event.Interrupted || s.Code == event.HealUnproven)
}

// runCampaign runs a campaign in a new folder, so that its cycles can be replayed, and returns its records. It calls a function
// with each of them at once.
func (t Test) runCampaign(
	ctx context.Context, plan *campaign.Plan, o Options, stop <-chan struct{}, handle func(metrics.Record),
) (records []metrics.Record, result runner.Result, err error) {
	result, err = plan.Run(ctx, campaign.Options{SkipsTrials: true, Stop: stop, Handle: func(e event.Event) error {
		if e.Type == event.CycleFinished {
			records = append(records, *e.Record)
			handle(*e.Record)
		}
		o.Handle(e)
		return nil
	}})
	return records, result, err
}

func (t Test) mutantPlan(ctx context.Context, m Mutant, binary string, number int) (*campaign.Plan, error) {
	q := t.Request
	q.ID, q.Program, q.Seed = fmt.Sprintf("%s-%d", m.Name, number+1), binary, (t.Base.Seed + cycle.Seed(number)).String()
	return campaign.New(ctx, t.Registry, q)
}

// linkMutant creates the program name that selects a mutant.
func (t Test) linkMutant(m Mutant) (string, error) {
	dir := filepath.Join(t.Base.Dir, "bin")
	link := filepath.Join(dir, Program+"-"+m.Name)
	err := os.MkdirAll(dir, 0o755)
	if err == nil {
		err = os.Symlink(t.Program, link)
	}
	if err != nil {
		return "", &campaign.FolderError{Err: fmt.Errorf("cannot write to %s: %w", dir, err)}
	}
	return link, nil
}
