package runner

import (
	"context"
	"iter"
	"slices"
	"time"

	"chaosctl/faults"
	"chaosctl/internal/runner"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// Options connect a run to its caller.
type Options struct {
	Launcher Launcher
	// Handle consumes every event, one at a time. An error ends the campaign.
	Handle func(event.Event) error
	// Stop ends the campaign in good order when it is closed: active faults are healed, and running
	// cycles get their records.
	Stop <-chan struct{}
	// Finished are the records of a campaign that is resumed; nil for a new one.
	Finished iter.Seq2[metrics.Record, error]
	// StartedAt is when a resumed campaign began first; zero for a new one.
	StartedAt time.Time
}

// Result is the outcome of a campaign.
type Result struct {
	Summary    metrics.Summary
	StopReason *event.StopReason // nil if every cycle ran
}

// Shard is a range of cycles of one fault that run one after the other in one sandbox.
type Shard struct {
	Campaign Campaign        `json:"campaign"`
	Dir      string          `json:"dir"` // the campaign's own folder, an absolute path
	Index    int             `json:"index"`
	Fault    faults.Schedule `json:"fault"`
	Label    string          `json:"label"` // unique name of the fault in file names
	First    int             `json:"first"` // cycle numbers, from 1
	Last     int             `json:"last"`
	SeedLoss bool            `json:"seed_loss,omitempty"` // run no cycle; only check that a seeded loss is found
}

// Launcher runs a shard and streams its events. It closes the channel once nothing of the shard is
// left. Closing stop ends the shard in good order. The end of ctx kills it.
type Launcher interface {
	Launch(ctx context.Context, s Shard, stop <-chan struct{}) (<-chan event.Event, error)
}

// Run runs a campaign. It returns an error if events could not be handled, a shard could not be
// started, or ctx ended; everything that the system under test did is in the Result.
func Run(ctx context.Context, c Campaign, o Options) (Result, error) {
	p, err := c.plan()
	if err != nil {
		return Result{}, err
	}
	result, err := runner.Run(ctx, p, runner.Options{
		Launcher: engineLauncher{c, o.Launcher}, Handle: o.Handle, Stop: o.Stop, Finished: o.Finished, StartedAt: o.StartedAt,
	})
	result.Summary.Config = c
	return Result(result), err
}

// engineLauncher passes the shards of the engine to a Launcher.
type engineLauncher struct {
	campaign Campaign
	launcher Launcher
}

func (l engineLauncher) Launch(ctx context.Context, s runner.Shard, stop <-chan struct{}) (<-chan event.Event, error) {
	return l.launcher.Launch(ctx, Shard{
		Campaign: l.campaign, Dir: s.Dir, Index: s.Index, Fault: l.campaign.Faults[slices.Index(s.Campaign.Faults, s.Fault)],
		Label: s.Label, First: s.First, Last: s.Last, SeedLoss: s.SeedLoss,
	}, stop)
}

// RemoveWork removes the data that the nodes of a killed campaign left in its folder.
func RemoveWork(campaignDir string) error { return runner.RemoveWork(campaignDir) }
