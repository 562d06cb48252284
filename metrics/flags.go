package metrics

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// Flags mark records that need attention.
const (
	flagLostAcked     = "lost_acked"      // an acknowledged write is on no node
	FlagRowsMissing   = "rows_missing"    // a live node had fewer rows than acknowledged keys
	flagRowsExtra     = "rows_extra"      // a node had more rows than writes were begun
	flagZeroAcked     = "zero_acked"      // no write was acknowledged
	flagPageFull      = "page_full"       // the last page of a read was full, so that rows may be missing
	FlagCountError    = "count_error"     // a node could not be read
	flagFaultNoEffect = "fault_no_effect" // no fault had an observed effect
	flagHealLate      = "heal_late"       // a fault lasted longer than planned, by more than healTolerance
	FlagClockDisorder = "clock_disorder"  // times are out of order
	FlagWritesMissing = "writes_missing"  // fewer operations were begun than planned
)

// healTolerance covers the few milliseconds that a heal takes, and the scheduling of a busy host.
const healTolerance = 250 * time.Millisecond

func flags(x *model.Model, r *Record) []string {
	var rows rowCounts
	if x.HasRows() {
		rows = compareRowCounts(x)
	}
	set := []string{}
	for _, flag := range []struct {
		name  string
		isSet bool
	}{
		{flagLostAcked, len(r.LostAcked) > 0},
		{FlagRowsMissing, rows.tooFew},
		{flagRowsExtra, rows.tooMany},
		{flagZeroAcked, r.Checked() == 0 && x.Expectations.Family != history.Drivers},
		{flagPageFull, rows.pageFull},
		{FlagCountError, rows.unread},
		{flagFaultNoEffect, !x.IsControl() && !slices.ContainsFunc(x.FaultWindows, func(w history.FaultWindow) bool {
			return w.Effective && x.AckWhileStopped(w) == nil
		})},
		{flagHealLate, slices.ContainsFunc(x.FaultWindows, isHealedLate)},
		{FlagClockDisorder, x.ClockDisorder() != ""},
		{FlagWritesMissing, x.Planned() != x.Expectations.Writes},
	} {
		if flag.isSet {
			set = append(set, flag.name)
		}
	}
	return set
}

// rowCounts is the result of comparing the rows of nodes with the writes, after the first settling and at the
// end.
type rowCounts struct{ tooFew, tooMany, pageFull, unread bool }

func compareRowCounts(x *model.Model) rowCounts {
	var c rowCounts
	for _, n := range x.Namespaces() {
		writes, required := 0, map[string]struct{}{}
		for _, key := range n.Keys {
			writes += key.Writes
		}
		settled, final := n.LastObservationsAt(history.AtSettleA), n.LastObservationsAt(history.AtFinal)
		if len(settled) > 0 && x.HasFullCopies() {
			for _, op := range n.RequiredAt(settled[0]) {
				required[op.Key] = struct{}{}
			}
		}
		for i, o := range slices.Concat(settled, final) {
			c.tooFew = c.tooFew || i < len(settled) && o.Readable() && len(o.Rows) < len(required)
			c.tooMany = c.tooMany || len(o.Rows) > writes
			c.pageFull = c.pageFull || o.Readable() && o.PageSize > 0 && len(o.Rows) > 0 && len(o.Rows) >= o.Pages*o.PageSize
			c.unread = c.unread || !o.Readable()
		}
		c.unread = c.unread || len(final) < len(x.Serving(x.GoneNodes()...))
	}
	return c
}

func isHealedLate(w history.FaultWindow) bool {
	waitsForService := w.UntilSettled || w.Restarted || w.Action || w.Disk == history.DiskEmpty // a replaced member leaves in the heal
	hasPlan := !waitsForService && w.Races == nil
	return w.ActiveFrom != history.Never && w.IsHealed() && hasPlan && w.Healed-w.ActiveFrom > w.Planned+healTolerance
}
