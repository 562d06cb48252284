package cycle

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"chaosctl/cluster"
	"chaosctl/metrics"
	"chaosctl/metrics/history"
	"chaosctl/runner/liveness"
	"chaosctl/runner/load"
)

// confirmedRows bounds the single reads that confirm the final lists. It applies once to listed rows, and once to missing ones.
const confirmedRows = 32

// finalList compares the last lists of a described service with single reads, as a client would send them.
type finalList struct {
	scope
	observer *observer
	past     *pastCycles
}

// reader returns nil unless the description has both a list and a single read.
func (l *finalList) reader() cluster.RowReader {
	if l.plan.System.Traits().ReadsSingleKeys {
		return nil
	}
	return describedReader(l.plan)
}

// calibrate tries the single read once on a cluster that has had no fault, with a row of the warm-up.
func (l *finalList) calibrate(ctx context.Context, namespace, writtenID string) {
	reader := describedReader(l.plan)
	if reader == nil {
		return
	}
	if !l.past.read.isKnown && len(l.plan.precededBy) == 0 {
		n := l.nodes.node(l.nodes.writer(ctx)).Config()
		if l.plan.System.Traits().ReadsSingleKeys { // a full read would meet the keys of refused writes
			l.past.read = calibrateRead(ctx, reader, n, history.Row{ID: writtenID})
		} else if rows := l.observer.readNode(ctx, history.DuringLoad, n.Index, namespace).Rows; len(rows) > 0 {
			l.past.read = calibrateRead(ctx, reader, n, rows[0])
		}
	}
	l.rec.withHistory(func(h *history.History) { h.UnrecognizedMiss = l.past.read.unrecognizedMiss })
}

// findUnlisted tells an incomplete list from a real loss. It takes a sample of the acknowledged keys that no node lists, and reads each one
// alone. If it finds them all, it records them as unlisted. Otherwise it records nothing, because some are really lost.
func (l *finalList) findUnlisted(ctx context.Context) {
	h := &l.rec.history
	h.Unlisted = nil // the stage runs again after a late exit
	reader := l.reader()
	if reader == nil {
		return
	}
	main := h.ByNamespace()[0]
	final := main.LastObservationsAt(history.AtFinal)
	if len(final) == 0 || anyUnreadable(final) {
		return
	}
	isListed := map[string]bool{}
	for _, o := range final {
		for _, row := range o.Rows {
			isListed[row.Key] = true
		}
	}
	unlisted := slices.DeleteFunc(metrics.MustSurvive(h), func(op *history.Operation) bool { return isListed[op.Key] })
	var keys []string
	for _, op := range spread(unlisted, confirmedRows) {
		if !slices.ContainsFunc(final, func(o history.Observation) bool { return l.finds(ctx, reader, o.Node, op) }) {
			return
		}
		keys = append(keys, op.Key)
	}
	h.Unlisted = keys
}

// finds reports whether a single read returns a written value of the key. It compares the value, because a service may respond to any path
// with a page.
func (l *finalList) finds(ctx context.Context, reader cluster.RowReader, node int, write *history.Operation) bool {
	row, isFound, err := reader.Read(ctx, l.nodes.node(node).Config(), write.ID)
	if err != nil || !isFound {
		return false
	}
	return slices.ContainsFunc(l.rec.history.Operations, func(op history.Operation) bool {
		return op.Kind == history.Write && op.Key == write.Key && op.Hash == history.ContentHash(row.Value)
	})
}

// listedRow is a row in the final list of a node.
type listedRow struct {
	history.Row
	node int
}

// steps returns the step of the liveness check that reads a sample of the listed rows, each at a node that lists it. If that
// node leaves reads to others, as a standby does, the node of the attempt reads the row.
func (l *finalList) steps(monitor *liveness.Monitor) []load.Step {
	reader := l.reader()
	if reader == nil {
		return nil
	}
	open := spread(l.listedInOrder(), confirmedRows)
	try := func(ctx context.Context, node int) load.Attempt {
		for ; len(open) > 0; open = open[1:] {
			row := open[0]
			if monitor.MayRefuse("read", row.node) {
				row.node = node
			}
			err := l.confirm(ctx, reader, row)
			if errors.Is(err, cluster.ErrNotLeader) && row.node != node {
				err = l.confirm(ctx, reader, listedRow{row.Row, node})
			}
			if err != nil {
				return liveness.FromError(err)
			}
		}
		return liveness.FromError(nil)
	}
	return []load.Step{{Operation: "read", Try: try, IsRead: true, IsShared: true, IsPatient: true}}
}

// listedInOrder returns the listed rows in the order of their writes, so that a sample has old and new ones. The nodes take turns.
func (l *finalList) listedInOrder() (rows []listedRow) {
	main := l.rec.history.ByNamespace()[0]
	listings := map[string][]listedRow{}
	for _, o := range main.LastObservationsAt(history.AtFinal) {
		for _, row := range o.Rows {
			listings[row.Key] = append(listings[row.Key], listedRow{row, o.Node})
		}
	}
	acked := main.Acked()
	slices.SortStableFunc(acked, func(a, b history.Operation) int { return cmp.Compare(a.Returned, b.Returned) })
	for _, op := range acked {
		if copies := listings[op.Key]; len(copies) > 0 {
			rows = append(rows, copies[len(rows)%len(copies)])
			delete(listings, op.Key)
		}
	}
	return rows
}

// confirm reads one listed row, and returns an error if the read contradicts the list. Before that, it lists the node again, because the
// row may have expired or changed since.
func (l *finalList) confirm(ctx context.Context, reader cluster.RowReader, row listedRow) error {
	got, isFound, err := reader.Read(ctx, l.nodes.node(row.node).Config(), row.ID)
	if err != nil {
		return fmt.Errorf("%s: %w", row.ID, err)
	}
	hash := history.ContentHash(got.Value)
	hasValue := func(o history.Observation) bool {
		return slices.ContainsFunc(o.Rows, func(other history.Row) bool { return other.Key == row.Key && other.Hash == hash })
	}
	final := l.rec.history.ByNamespace()[0].LastObservationsAt(history.AtFinal)
	hasPlausibleValue := !l.past.read.showsValues || slices.ContainsFunc(final, hasValue)
	if isFound && hasPlausibleValue { // the node may pass the read on
		return nil
	}
	again := l.observer.readNode(ctx, history.DuringLoad, row.node, l.rec.history.Namespace)
	isListed := slices.ContainsFunc(again.Rows, func(other history.Row) bool { return other.Key == row.Key })
	mayBeListed := isListed || !again.Readable()
	switch {
	case isFound && !hasValue(again):
		return fmt.Errorf("%s: another value than the node lists", row.ID)
	case !isFound && mayBeListed:
		return fmt.Errorf("%s: not found, although the node lists it", row.ID)
	}
	return nil
}

// spread returns at most n elements at even distances, with the last one.
func spread[T any](all []T, n int) []T {
	if len(all) <= n {
		return all
	}
	sample := make([]T, n)
	for i := range sample {
		sample[i] = all[(i+1)*len(all)/n-1]
	}
	return sample
}
