package runner

import (
	"context"
	"slices"
	"sync/atomic"

	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics"
	"chaosctl/runner/event"
)

// try is an element of the queue: some cycles for one sandbox.
type try struct {
	Shard
	trial *Trial // gets the results in place of the campaign; nil for cycles of the campaign

	hasEnded bool
}

// source decides which tries run next. Sources compose, as in pkg/fuzzer/queue of syzkaller. One goroutine uses all of them.
type source interface {
	// next returns a try that can begin now, or nil. The run ends when no try is running and its source has none.
	next() *try
	// add gets each record of the campaign before it is stored, and may complete it. After --resume, it first gets the stored ones.
	add(*metrics.Record)
	// report adds the source's own results to those of the campaign.
	report(*metrics.CampaignInfo)
}

// order is a source that takes each try from the first of its sources that has one.
type order []source

func (o order) next() *try {
	for _, s := range o {
		if t := s.next(); t != nil {
			return t
		}
	}
	return nil
}

func (o order) add(r *metrics.Record) {
	for _, s := range o {
		s.add(r)
	}
}

func (o order) report(facts *metrics.CampaignInfo) {
	for _, s := range o {
		s.report(facts)
	}
}

// sweeper is a source that may have a sweep.
type sweeper interface{ isSweeping() bool }

func (o order) isSweeping() bool {
	return slices.ContainsFunc(o, func(s source) bool {
		w, hasSweep := s.(sweeper)
		return hasSweep && w.isSweeping()
	})
}

// alternate is a source whose sources take turns.
type alternate struct {
	order
	turn int
}

func (a *alternate) next() *try {
	for range a.order {
		s := a.order[a.turn%len(a.order)]
		a.turn++
		if t := s.next(); t != nil {
			return t
		}
	}
	return nil
}

// noFeedback completes a source that needs no records and has no results.
type noFeedback struct{}

func (noFeedback) add(*metrics.Record)          {}
func (noFeedback) report(*metrics.CampaignInfo) {}

// fifo is a source of the tries that were submitted to it.
type fifo struct {
	noFeedback
	tries []*try
}

func (f *fifo) submit(s Shard) { f.tries = append(f.tries, &try{Shard: s}) }

func (f *fifo) next() *try {
	if len(f.tries) == 0 {
		return nil
	}
	t := f.tries[0]
	f.tries = slices.Delete(f.tries, 0, 1)
	return t
}

// batch is the state of tries that end together: those of a campaign, or those of a trial.
type batch struct {
	stop       <-chan struct{} // closed when no further cycle may begin
	cancel     context.CancelFunc
	stopReason *event.StopReason
	warmedUp   atomic.Bool // a cycle has reached its load
}

func newBatch(stopping context.Context, cancel context.CancelFunc) *batch {
	return &batch{stop: stopping.Done(), cancel: cancel}
}

func (b *batch) isStopping() bool { return wait.IsClosed(b.stop) }

// end stops the tries. It keeps the first reason, unless a later one is an unproven heal.
func (b *batch) end(reason *event.StopReason) {
	b.cancel()
	if b.stopReason == nil || reason.Code == event.HealUnproven {
		b.stopReason = reason
	}
}

func (b *batch) endedBy(code event.StopCode) bool {
	return b.stopReason != nil && b.stopReason.Code == code
}
