package crashcommand

import (
	"context"
	"maps"
	"path/filepath"
	"slices"

	"chaosctl/cluster/disk/durable"
	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/hook/filecall"
	"chaosctl/metrics/history"
)

// runOnDisk runs the command, and then takes from its files what the fault loses. A power cut takes what was not synced. A failed sync
// takes only its own pages, as Linux does once they have left its cache. The point gets the names of those files.
func (x *execution) runOnDisk(ctx context.Context, l limits, s Settings, p *Point) error {
	if p.Fault == powerCut || p.Fault == diskError {
		x.models = x.space.newModels()
	}
	for _, model := range x.models {
		defer model.Close() //nolint:gocritic // each is needed until the end
	}
	if err := x.run(ctx, x.space.command, l); err != nil {
		return err
	}
	for _, root := range slices.Sorted(maps.Keys(x.models)) {
		model := x.models[root]
		if p.Fault == diskError {
			model.Follow(filecall.Effect{Kind: filecall.SyncsAll}, true)
		}
		loss, err := model.Cut(durable.Cut{State: p.planned.state, TearsAppends: s.TearsAppends, Seed: uint64(s.Seed) + uint64(p.Number)})
		if err != nil {
			return err
		}
		x.addLoss(p, root, loss)
	}
	slices.Sort(p.Unsynced)
	p.Unsynced = slices.Compact(p.Unsynced)
	return nil
}

func (x *execution) addLoss(p *Point, root string, loss durable.Loss) {
	judgedNames := func(files ...string) (names []string) {
		for _, file := range files {
			if name, role := x.space.locate(filepath.Join(root, file)); role == judged {
				names = append(names, name)
			}
		}
		return names
	}
	harmed := judgedNames(loss.TornAppends...)
	p.TornAppends = append(p.TornAppends, harmed...)
	for _, change := range loss.Changes {
		names := judgedNames(change.File)
		p.Unsynced = append(p.Unsynced, names...)
		if change.Kind != history.FileAttributesSet {
			harmed = append(harmed, names...)
		}
	}
	for _, name := range harmed {
		x.files.of(name).isHarmed = true
	}
	if loss.Blindness != "" {
		p.doubt = loss.Blindness
	}
	if kept := judgedNames(loss.Kept...); len(kept) > 0 {
		p.doubt = "the disk model cannot explain or undo a change of " + someOf(kept)
	}
}

// follow shows a call to the model of its file system, or to all if it has no file. What --allow names is real, and loses nothing.
func (x *execution) follow(a *filecall.Access, hasFailed bool) {
	effect := a.Effect
	effect.Fails = hasFailed
	for root, model := range x.models {
		isModelled := func(t filecall.Target) bool {
			return confine.Contains(root, t.Path) && !x.space.isAllowed(x.space.restore(t.Path))
		}
		if len(a.Targets) == 0 || slices.ContainsFunc(a.Targets, isModelled) {
			model.Follow(effect, true)
		}
	}
}
