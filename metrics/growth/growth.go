// Package growth distinguishes a leak from a pool that fills once, and from the backlog of a fault. All three exceed the allowance of
// a process, but only a leak goes on when the load is repeated on the settled cluster.
//
// The runner asks this package when to repeat the load. The model asks it again, and excuses the rises that are no leaks.
package growth

import "chaosctl/metrics/history"

// Confirmations is how often a rise must go on to be a leak. After the first time, a pool may still be filling.
const Confirmations = 2

// State says what is known about a rise.
type State int

// The states of a rise.
const (
	Undecided State = iota // the load was not repeated often enough
	Ended
	Leak
)

// Rise is a change beyond the allowance.
type Rise struct {
	Change
	Node  int
	State State

	confirmed int // repetitions of the load in which it went on
}

// Share returns the part of the load of a rise that suffices to use up the allowance twice. More could exhaust the host.
func (r Rise) Share() float64 { return min(1, 2*r.Resource.free/r.surplus()) }

// NeedsLastConfirmation reports whether one more repetition can make the rise a leak.
func (r Rise) NeedsLastConfirmation() bool { return r.confirmed >= Confirmations-1 }

// Rises returns those of all processes, in the order of the nodes.
func Rises(h *history.History) (all []Rise) {
	for _, p := range Processes(h) {
		for _, resource := range Resources() {
			all = append(all, risesOf(h, p, resource)...)
		}
	}
	return all
}

func risesOf(h *history.History, p Process, resource Resource) (all []Rise) {
	var open *Rise
	base := p.Samples[0]
	peaks := earlierPeaks(h, base, resource)
	for i, u := range p.Samples[1:] {
		switch {
		case open == nil || !u.Repeated:
			open = nil
			if c := resource.Between(h, base, u); c.Writes > 0 && c.surplus() > resource.free {
				open = &Rise{Change: c, Node: p.Node}
			}
		case open.goesOn(h, resource.Between(h, p.Samples[i], u)):
			open.confirmed++
			if open.confirmed >= Confirmations && !open.mayBeGarbage(u) {
				return append(all, open.decide(h, Leak, u))
			}
		default:
			peaks.add(u)
			if peaks.count > Confirmations {
				return append(all, open.decide(h, Leak, u))
			}
			all = append(all, open.decide(h, Ended, u))
			open = nil
			base = u
		}
	}
	if open == nil {
		return all
	}
	if !h.RepeatsLoad { // the allowance is the only evidence
		open.State = Leak
	}
	return append(all, *open)
}

// goesOn reports whether a repetition of the load has continued the rise at half its pace, or has used half an allowance.
func (r Rise) goesOn(h *history.History, repetition Change) bool {
	isExhausted := repetition.Until.AtFileLimit || repetition.endsInOutage(h) && len(h.GoneNodes()) == 0
	if r.Resource.hasLimit && isExhausted {
		return true
	}
	expected := r.surplus() * float64(repetition.Writes) / float64(r.Writes)
	return repetition.Writes > 0 && repetition.surplus() > min(expected, r.Resource.free)/2
}

// mayBeGarbage reports whether the usage at a sample is still so low that a garbage collector may not have run yet.
//
// A collector lets the heap grow in proportion to the live data. Suppose that a Node.js process has 240 MiB, of which half is its heap.
// It can grow by 200 MiB at a steady pace, like a leak, until the next full collection. So its rise stays undecided below 720 MiB.
func (r Rise) mayBeGarbage(u history.ResourceUsage) bool {
	return r.Resource.amount(u) < r.Resource.garbageFactor*r.Resource.amount(r.From)
}

// decide extends a rise to the sample that has decided it.
func (r Rise) decide(h *history.History, state State, last history.ResourceUsage) Rise {
	return Rise{Change: r.Resource.Between(h, r.From, last), Node: r.Node, State: state}
}

// peakCounter finds a leak that needs a fault: each of its rises ends, but a whole allowance above the one before.
type peakCounter struct {
	resource Resource
	count    int
	highest  float64
}

func (p *peakCounter) add(u history.ResourceUsage) {
	if amount := p.resource.amount(u); amount > p.highest+p.resource.free {
		p.highest = amount
		p.count++
	}
}

func earlierPeaks(h *history.History, process history.ResourceUsage, resource Resource) *peakCounter {
	peaks := &peakCounter{resource: resource}
	for _, u := range h.EarlierPeaks[resource.Name] {
		if u.Node == process.Node && u.PID == process.PID {
			peaks.add(u)
		}
	}
	return peaks
}

// Peaks returns History.EarlierPeaks for the next cycle on the same cluster.
func Peaks(h *history.History) map[string][]history.ResourceUsage {
	all := map[string][]history.ResourceUsage{}
	for name, peaks := range h.EarlierPeaks {
		all[name] = append(all[name], peaks...)
	}
	for _, r := range Rises(h) {
		if r.State == Ended {
			all[r.Resource.Name] = append(all[r.Resource.Name], r.Until)
		}
	}
	return all
}
