package fault

import (
	"context"
	"errors"
	"slices"

	"chaosctl/cluster/process/lifecycle"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// killMachines is kill for nodes that lose power. If the target is silent, their peers hear nothing of it.
func killMachines(ctx context.Context, t Target, nodes []int, signalled func(nodes []int)) (history.FaultWindow, error) {
	if t.silencer == nil {
		return t.kill(ctx, nodes, signalled)
	}
	running := t.Running() // another power cut may have muted the others
	muted := slices.DeleteFunc(withGuests(t, nodes), func(node int) bool { return !slices.Contains(running, node) })
	undo := func(ctx context.Context) error {
		return errors.Join(each.Map(muted, func(node int) error { return t.silencer.Unmute(ctx, node) })...)
	}
	if err := errors.Join(each.Map(muted, t.silencer.Mute)...); err != nil {
		return history.FaultWindow{}, t.Abort(ctx, muted, err, undo)
	}
	w, err := t.kill(ctx, nodes, signalled)
	if err != nil {
		return w, t.Abort(ctx, muted, err, undo)
	}
	killed := withGuests(t, w.Nodes)
	for _, node := range muted {
		if !slices.Contains(killed, node) {
			err = errors.Join(err, t.silencer.Unmute(ctx, node))
			continue
		}
		count, discardErr := t.silencer.Discard(ctx, node)
		w.Facts["sockets_discarded"] += int64(count)
		err = errors.Join(err, discardErr)
	}
	if err != nil {
		return w, &UnhealedError{Nodes: w.Nodes, Err: err}
	}
	return w, nil
}

// withGuests adds the nodes that mount a disk of some nodes. They lose power with them.
func withGuests(t Target, nodes []int) []int {
	all := slices.Clone(nodes)
	for _, node := range nodes {
		all = append(all, lifecycle.ControlsOf(t.Nodes[node]).Guests...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}
