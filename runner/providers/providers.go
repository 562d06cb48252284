// Package providers finds the work that an application has done twice at a third party, such as a second charge.
//
// Suppose that the response to POST /charges is lost, and the shop sends the request again. The proxy has seen both responses, with the
// ids ch_1 and ch_2. With an idempotency key, both would say ch_1. Two objects make the order a suspect, and nothing has had to wait so
// far. The order may rightly need two, so undisturbed orders now follow as controls. The shop may also refund one, so it gets the time
// for a recovery. Only a surplus that outlasts both is recorded.
package providers

import (
	"cmp"
	"context"
	"slices"
	"time"

	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
)

const (
	// mostControls bounds the undisturbed operations for a suspect. They end earlier after half of Config.Patience.
	mostControls = 100
	pollInterval = 50 * time.Millisecond
)

// Service is a running application. While a method of the Observer runs, no other client may send an operation.
type Service interface {
	// TakeTranscripts returns the changes that providers have responded to since the last call.
	TakeTranscripts() []proxy.Transcript
	// Progress returns the attempts that have ended, and the faults so far.
	Progress() ([]history.Operation, []history.FaultWindow)
	// Send runs an operation.
	Send(ctx context.Context, name string) history.Operation
	// Repeat runs a new operation with the random values of an earlier one.
	Repeat(ctx context.Context, like history.Operation) history.Operation
}

// Config describes the service.
type Config struct {
	Roles      history.Roles
	Operations []string
	// HasOtherClients is set if the history lacks some of the load, as that of drivers. Only keys can then link a request to an operation.
	HasOtherClients bool
	// Patience is the time in which the service must have finished an operation after a fault.
	Patience time.Duration
	Started  time.Time // of the clock of the history
	// MayBeKnown reports whether an entry may accept the duplicates at a route. Those at other routes must then still be found.
	MayBeKnown func(route string) bool
}

// Observer observes the providers during one cycle.
type Observer struct {
	Service
	Config

	calls     []*call
	objects   map[object]bool
	isCreated map[string]bool // by route and id
	// isShared has the views in which an owner turns out to stand for more than one piece of work.
	isShared map[view]bool
	// isUnusual has the groups in which undisturbed operations create nothing, as at the route of a compensation.
	isUnusual map[group]bool
	// duplicates has at most one for each route, the newest first. The others may be known.
	duplicates []history.Repeat
}

// New returns an observer that has seen no call.
func New(s Service, c Config) *Observer {
	return &Observer{
		Service: s, Config: c,
		objects: map[object]bool{}, isCreated: map[string]bool{}, isShared: map[view]bool{}, isUnusual: map[group]bool{},
	}
}

// Check reports whether no duplicate has been found so far. It sends operations and waits only if there is a suspect.
func (o *Observer) Check(ctx context.Context) bool {
	for !o.hasNewDuplicate() && ctx.Err() == nil {
		suspects := slices.DeleteFunc(o.count().suspects(), func(w *work) bool {
			return slices.ContainsFunc(o.duplicates, func(d history.Repeat) bool { return d.Route == w.route })
		})
		if len(suspects) == 0 {
			break
		}
		o.confirm(ctx, suspects[0])
	}
	return len(o.duplicates) == 0
}

func (o *Observer) hasNewDuplicate() bool {
	return len(o.duplicates) > 0 && !o.MayBeKnown(o.duplicates[0].Route)
}

// Finish is Check at the end of a cycle. It first gives a worker the time to repeat a request whose response it has not got.
func (o *Observer) Finish(ctx context.Context) {
	for {
		o.Check(ctx)
		if o.hasNewDuplicate() || !o.count().awaitsRepeat(o.elapsed()) || !wait.Sleep(ctx, pollInterval) {
			return
		}
	}
}

// Result returns nil if no provider has had a change.
func (o *Observer) Result() *history.Providers {
	t := o.count()
	if len(t.works) == 0 {
		return nil
	}
	return &history.Providers{Compared: t.compared(), Repeats: slices.Concat(o.duplicates, t.listed())}
}

func (o *Observer) elapsed() time.Duration { return time.Since(o.Started) }

// confirm ends as soon as the work is no longer a suspect.
func (o *Observer) confirm(ctx context.Context, suspect *work) {
	began := o.elapsed()
	sent := o.sendControls(ctx, suspect)
	for ctx.Err() == nil {
		o.count().markShared(began)
		t := o.count()
		same := each.Filter(t.suspects(), func(w *work) bool { return w.owner == suspect.owner })
		switch waited := o.elapsed() - began; {
		case len(same) == 0:
			return
		case sent < mostControls && waited < o.Patience/2:
			sent += o.sendControls(ctx, suspect)
		case waited < o.Patience:
			wait.Sleep(ctx, pollInterval)
		case t.usual[suspect.group].created == 0:
			o.isUnusual[suspect.group] = true
		default:
			o.duplicates = slices.Insert(o.duplicates, 0, t.describe(same[0]))
			return
		}
	}
}

// sendControls returns their number. The other operations come first, so that they work on old data, if on any. Each runs twice with the
// same values, which shows whether different operations can send equal requests.
func (o *Observer) sendControls(ctx context.Context, suspect *work) (sent int) {
	for _, name := range o.Operations {
		if name != suspect.operation {
			o.Repeat(ctx, o.Send(ctx, name))
			sent += 2
		}
	}
	if suspect.operation != "" {
		o.Repeat(ctx, suspect.attempts[0])
		o.Send(ctx, suspect.operation)
		sent += 2
	}
	return sent
}

// count takes the new calls, and counts all of them.
func (o *Observer) count() *tally {
	transcripts := o.TakeTranscripts()
	operations, faults := o.Progress()
	slices.SortFunc(transcripts, func(a, b proxy.Transcript) int { return a.Sent.Compare(b.Sent) })
	for _, t := range transcripts {
		if e, isChange := effectOf(t, o.Roles.Of(t.To).Name); isChange {
			o.add(t, e, operations)
		}
	}
	slices.SortStableFunc(o.calls, func(a, b *call) int { return cmp.Compare(a.sent, b.sent) })
	return newTally(o, operations, faults)
}
