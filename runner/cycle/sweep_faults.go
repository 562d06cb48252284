package cycle

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/runner/event"
	"chaosctl/runner/injection"
	"chaosctl/runner/race"
	"chaosctl/runner/schedule"
	"chaosctl/runner/sweep"
)

// schedule gives a round its position. One that the sweep has chosen joins the schedule of the record.
func (s *sweepStage) schedule(r sweep.Round) *scheduledFault {
	s.rec.emitSweep(r.Operation, r.Fault, s.planned, r.IsMinor)
	if r.Position >= 0 {
		return &scheduledFault{Fault: r.Fault, position: r.Position}
	}
	round := roundOf(r)
	round.AtOnce = len(s.rec.swept) > 0
	s.rec.swept = append(s.rec.swept, round)
	return &scheduledFault{Fault: r.Fault, position: len(s.rec.swept) - 1}
}

func roundOf(r sweep.Round) schedule.Round {
	return schedule.Round{Faults: []fault.Fault{r.Fault}, Starts: []schedule.Start{{{Event: schedule.OnOperation, Operation: r.Operation}}}}
}

// Plan implements sweep.Faults.
func (s *sweepStage) Plan(rounds int) { s.planned += rounds }

// sweepInjection injects and heals its fault in the background, because both may wait for an operation. It is the fault.Pacer of a kill.
type sweepInjection struct {
	window string
	end    func()

	arm           func()
	armed, healed chan struct{}
	active        atomic.Pointer[fault.Injection]
	err           error // It is set before healed is closed.
}

// Inject implements sweep.Faults. It returns neither an injection nor an error if the history has a missed fault instead.
func (s *sweepStage) Inject(ctx context.Context, r sweep.Round) (sweep.Injection, error) {
	f := s.schedule(r)
	if r.Position < 0 {
		prepared, err := s.nodes.harness.PrepareRunning(ctx, r.Fault)
		if err != nil {
			return nil, s.windows.addMissed(ctx, f, err)
		}
		f.Fault = prepared
	}
	f.Down = 0 // The stage restarts a node at once.
	lasting, end := context.WithCancel(ctx)
	i := &sweepInjection{window: s.plan.windowID(f), end: end, armed: make(chan struct{}), healed: make(chan struct{})}
	i.arm = sync.OnceFunc(func() { close(i.armed) })
	s.injections[i.window] = i
	s.faults.logs.mark()
	moment := injection.Moment{Rand: s.plan.stream(f.purpose(forFault)), Elapsed: s.rec.elapsed, Pacer: i}
	if s.bursts != nil {
		moment.Primary = s.bursts.Primary()
		moment.Requests = s.bursts.Part
	} else {
		moment.Primary = s.plan.System.Roles.Serving(s.plan.Settings.Nodes)[0]
	}
	h := &healer{scope: s.scope, logs: s.faults.logs, windows: s.windows, cleanup: s.faults.cleanup, leases: &s.faults.leases, duty: s.faults.duty}
	go func() {
		defer close(i.healed)
		active, err := s.nodes.harness.Inject(ctx, f.Fault, moment)
		if err != nil {
			i.err = s.windows.addMissed(ctx, f, err)
			return
		}
		i.active.Store(&active)
		i.arm()
		i.err = h.keepActive(lasting, active, f)
	}()
	select {
	case <-i.armed:
		return i, nil
	case <-i.healed:
		end()
		return nil, i.err
	}
}

func (i *sweepInjection) Release(float64)               { i.arm() }
func (i *sweepInjection) AwaitReleased(context.Context) {}
func (i *sweepInjection) AwaitService(context.Context)  {}

func (i *sweepInjection) requests() []history.RequestHit {
	if i == nil || i.active.Load() == nil {
		return nil
	}
	return injection.Requests(*i.active.Load())
}

func (i *sweepInjection) HasHit() bool { return len(i.requests()) > 0 }

func (i *sweepInjection) Healed() <-chan struct{} { return i.healed }

func (i *sweepInjection) End() (window string, err error) {
	i.end()
	<-i.healed
	return i.window, i.err
}

// Rotation implements sweep.Faults.
func (s *sweepStage) Rotation() (workers int, hasReturned func() bool) {
	if s.requests.proxy == nil {
		return 1, nil
	}
	rotation := s.requests.proxy.Rotation()
	return rotation.Workers, rotation.HasReturned
}

// Clear implements sweep.Faults.
func (s *sweepStage) Clear(window string, isCleared bool) {
	s.editWindow(window, func(w *history.FaultWindow) { w.Cleared = isCleared })
}

func (s *sweepStage) editWindow(id string, edit func(*history.FaultWindow)) {
	s.rec.withHistory(func(h *history.History) {
		for i := range slices.Backward(h.FaultWindows) {
			if h.FaultWindows[i].ID == id {
				edit(&h.FaultWindows[i])
				return
			}
		}
	})
}

// raceWindow implements sweep.RaceWindow.
type raceWindow struct {
	*sweepStage
	fault  *scheduledFault
	window history.FaultWindow
}

// BeginRaces implements sweep.Faults.
func (s *sweepStage) BeginRaces(r sweep.Round) sweep.RaceWindow {
	f := s.schedule(r)
	return &raceWindow{sweepStage: s, fault: f, window: history.FaultWindow{
		ID: s.plan.windowID(f), Fault: f.String(), Alone: true, Effective: true, Settlings: s.plan.settlingsBefore(f),
		InjectStarted: s.rec.elapsed(), ActiveFrom: s.rec.elapsed(),
	}}
}

func (r *raceWindow) ID() string { return r.window.ID }

func (r *raceWindow) Hold(at race.Request) (held <-chan struct{}, release func() *history.RequestHit) {
	return r.requests.hold(at)
}

// Record ends no session, unlike other faults.
func (r *raceWindow) Record(races history.Races, hit history.RequestHit) {
	w := &r.window
	isFirst := w.Races == nil
	w.Races = &races
	w.Requests = []history.RequestHit{hit}
	w.Nodes = []int{min(hit.From, hit.To), max(hit.From, hit.To)}
	w.Facts = map[string]int64{history.RequestsHit: w.Facts[history.RequestsHit] + 1}
	w.HealStarted = races.Last.Released
	w.Healed = r.rec.elapsed()
	if isFirst {
		r.rec.withHistory(func(h *history.History) { h.FaultWindows = append(h.FaultWindows, *w) })
		r.rec.emitFault(event.FaultInjected, *w)
	}
	r.editWindow(w.ID, func(stored *history.FaultWindow) { *stored = *w })
}

func (r *raceWindow) End(ctx context.Context, missed error) error {
	if missed != nil {
		return r.windows.addMissed(ctx, r.fault, &fault.NoTargetError{Fault: race.Name, Reason: missed.Error()})
	}
	r.rec.emitFault(event.FaultHealed, r.window)
	return nil
}
