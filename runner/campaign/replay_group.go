package campaign

import (
	"context"
	"encoding/json"
	"path/filepath"
	"slices"

	"chaosctl/runner"
	"chaosctl/runner/repeat"
	"chaosctl/runner/reproducer"
)

// ReplayGroup holds the reproducers that one campaign replays. Those at requests share a group if they need the same cluster. Every
// other one has a group of its own.
type ReplayGroup struct {
	Names []string // of the files, relative to their folder

	folder   string
	failures []*Failure
	cluster  string // see sharedCluster
	err      error  // of opening its only file
}

// GroupReproducers returns the groups of the reproducers in a folder. The user's request is as for OpenReproducer.
func GroupReproducers(ctx context.Context, base runner.Registry, folder string, user Request) (groups []*ReplayGroup, err error) {
	paths, err := reproducer.List(folder)
	for _, path := range paths {
		name, _ := filepath.Rel(folder, path) // it is below
		f, err := OpenReproducer(ctx, base, path, user)
		g := &ReplayGroup{folder: folder, err: err}
		if err == nil {
			g.cluster = sharedCluster(f)
		}
		if i := slices.IndexFunc(groups, g.sharesClusterWith); i >= 0 {
			g = groups[i]
		} else {
			groups = append(groups, g)
		}
		g.Names = append(g.Names, name)
		g.failures = append(g.failures, f)
	}
	return groups, err
}

func (g *ReplayGroup) sharesClusterWith(other *ReplayGroup) bool {
	return g.cluster != "" && g.cluster == other.cluster
}

// sharedCluster returns a text that is equal for the failures that can share a cluster, or "" if a failure needs its own.
func sharedCluster(f *Failure) string {
	if !isAtRequest(f.Best.Case, f.Plan.Plan) {
		return ""
	}
	c := f.Plan.Campaign
	c.ID = ""
	c.Seed = 0
	c.Course = runner.Course{}
	// A schedule can state these.
	c.Writes = 0
	c.Concurrency = 0
	text, _ := json.Marshal(c) // every campaign is stored that way
	return f.Plan.Folder + string(text)
}

// Plan returns the campaign of the group. Its summary has a Replay, or else one of Regressions for each name.
func (g *ReplayGroup) Plan(user Request) (*Plan, error) {
	if g.err != nil {
		return nil, g.err
	}
	p, err := g.failures[0].Replay(user)
	if err != nil || g.cluster == "" {
		return p, err
	}
	p.Regressions = make([]repeat.Task, len(g.failures))
	p.replayed.failed = map[*repeat.Task]reproducer.System{}
	p.OnlyRegressions = true
	controlsLoss := false
	for i, failure := range g.failures {
		f := *failure
		f.Best.Case = f.Best.WithHits(f.File.Rate().Hits())
		if err := f.repeatIn(p, user); err != nil {
			return nil, err
		}
		controlsLoss = controlsLoss || p.ControlsLoss
		task := &p.Regressions[i]
		*task = *p.Repeat
		task.Name = g.Names[i]
		task.IsAtRequest = true
		task.MinPasses = 0
		task.Variations = nil // they would take many times as long as the test
		addReadings(task, f.File, f.Best.Case, p, 1)
		p.replayed.failed[task] = f.File.System
	}
	p.ControlsLoss = controlsLoss
	p.Repeat = nil
	p.replayed.file = ""
	p.replayed.folder = g.folder
	return p, nil
}
