package minimize

import (
	"math"
	"slices"
	"strconv"
	"time"

	"chaosctl/faults/fault"
	"chaosctl/runner/reproducer"
	"chaosctl/runner/schedule"
)

const (
	// reliableRate is the rate from which a case needs no strengthening.
	reliableRate = 0.8
	// promisingRate is the estimated rate from which a short repetition gets a trial before a long one.
	promisingRate = 0.5
	// tuningTries is the length of a trial that compares a stronger case with the best one.
	tuningTries = 6
	// growth multiplies the durations and the load of a stronger case.
	growth = 3
	// maxRepeated bounds the faults of a schedule that repeats itself, so that it stays readable.
	maxRepeated = 12
	maxRepeats  = 6
	fewFaults   = 3
)

// strengthen returns a measured case that fails as reliably as the time allows.
func (s *search) strengthen() (Trial, error) {
	if isReliable, err := s.measureIfReliable(); err != nil || isReliable {
		return s.best(), err
	}
	if err := s.stage(s.tune()); err != nil {
		return s.best(), err
	}
	// Tuning has added steps, which measureIfReliable must not take back.
	s.reliableSteps = 0
	if isReliable, err := s.measureIfReliable(); err != nil || isReliable { // a change may have been lucky
		return s.best(), err
	}
	if t, isBetter, err := s.repeat(); isBetter || err != nil {
		return t, err
	}
	err := s.measureRare()
	return s.best(), err
}

// repeat returns a measured case that repeats the faults of the best one, or else that one.
func (s *search) repeat() (_ Trial, isBetter bool, _ error) {
	single := s.best()
	best := single
	if single.rate() >= reliableRate || single.CrashPoints > 0 { // crash points need exactly one power cut
		return best, false, nil
	}
	for _, times := range repetitions(single) {
		t, err := s.Try(repeated(single.Case, times), Limits{Cycles: s.Cycles, Until: measuringEnd})
		// The rate of the best case may be flattered by its choice, whereas a repetition hardly ever fails less often.
		if t.leastRate() > best.leastRate() || t.Failed > 1 && t.rate() > best.leastRate() {
			best = t
			isBetter = true
		}
		if err != nil || t.rate() >= reliableRate {
			return best, isBetter, err
		}
	}
	return best, isBetter, nil
}

// repetitions returns how often a case should repeat its faults. A number that keeps to fewFaults comes first, if it may suffice.
func repetitions(t Trial) (all []int) {
	faults := max(1, len(t.Faults()))
	many := min(int(confirmations/t.leastRate()), maxRepeats, maxRepeated/faults)
	few := fewFaults / faults
	if few > 1 && few < many && 1-math.Pow(1-t.probability(), float64(few)) >= promisingRate {
		all = append(all, few)
	}
	if many > 1 {
		all = append(all, many)
	}
	return all
}

// measureIfReliable measures a case that seems reliable, but only until it turns out not to be. If smaller numbers have made it
// unreliable or too small, the step before takes its place.
func (s *search) measureIfReliable() (bool, error) {
	for {
		if s.best().rate() >= reliableRate {
			tolerated := s.Cycles - int(math.Ceil(reliableRate*float64(s.Cycles)))
			isMeasured, err := s.measure(Limits{Cycles: s.Cycles, Passes: tolerated + 1, Until: measuringEnd})
			if err != nil || isMeasured {
				return isMeasured, err
			}
		}
		if s.reliableSteps == 0 || len(s.steps) == s.reliableSteps {
			return false, nil
		}
		s.steps = s.steps[:len(s.steps)-1]
	}
}

// measureRare measures the best case. If it no longer fails or is too small, the step before takes its place.
func (s *search) measureRare() error {
	for {
		isMeasured, err := s.measure(Limits{Cycles: max(s.Cycles, min(s.best().CyclesToFail(1), maxTries)), Until: measuringEnd})
		if err != nil || isMeasured || len(s.steps) == 1 {
			return err
		}
		s.steps = s.steps[:len(s.steps)-1]
	}
}

// measure runs the best case anew, because the search has chosen it for its failures. Unless the trial is complete and has the
// failure, the counts of the search remain a part of the rate.
func (s *search) measure(l Limits) (bool, error) {
	best := &s.steps[len(s.steps)-1]
	t, err := s.Try(best.Case, l)
	t.mustHit = best.mustHit
	if err != nil || t.Failed == 0 || t.isTooSmall() || l.IsDecided(t) {
		*best = best.Plus(t)
		return false, err
	}
	*best = t
	return true, nil
}

// tune keeps each change after which the case fails clearly more often.
func (s *search) tune() error {
	changes := []func(reproducer.Case) reproducer.Case{underMoreLoad, heldLonger, aimedAt("primary")}
	for node := range s.best().Nodes {
		changes = append(changes, aimedAt(strconv.Itoa(node)))
	}
	for _, change := range changes {
		best := s.best()
		stronger := change(best.Case)
		if best.rate() >= reliableRate || stronger.Key() == best.Key() {
			continue
		}
		failures := min(tuningTries, int(best.probability()*tuningTries)+confirmations)
		if _, err := s.accept(stronger, Limits{Cycles: tuningTries, Failures: failures, Until: tuningEnd}); err != nil {
			return err
		}
	}
	return nil
}

func heldLonger(c reproducer.Case) reproducer.Case {
	return c.Replacing(func(_ int, f fault.Fault) fault.Fault {
		params := map[string]string{}
		for _, name := range []string{"down", "hold"} { // besides "for", these keep a node or a thread away
			if duration, err := time.ParseDuration(f.Param(name)); err == nil {
				params[name] = (growth * duration).String()
			}
		}
		f.Duration *= growth
		return reproducer.WithParams(f, params)
	})
}

func underMoreLoad(c reproducer.Case) reproducer.Case {
	const busyRate, busyClients = 600, 16 // operations per second, and clients that reach them
	if c.Burst > 0 {
		c.Burst = min(growth*max(c.Burst, busyClients), schedule.MaxBurst)
		return c
	}
	c.Writes *= growth
	if s := c.Schedule(); s.IsTimed() {
		c.Writes = max(c.Writes, busyRate*len(s.Rounds)*(1+int(s.Length(0).Seconds())))
	}
	c.Writes = min(c.Writes, schedule.MaxWrites)
	c.Clients = min(max(c.Clients, busyClients), c.Writes)
	return c
}

// aimedAt returns a change that lets all faults on single nodes hit the same one.
func aimedAt(target string) func(reproducer.Case) reproducer.Case {
	return func(c reproducer.Case) reproducer.Case {
		return c.Replacing(func(_ int, f fault.Fault) fault.Fault {
			if aim := f.Aim(c.Nodes, 0); aim.Param != "" && aim.Count == 1 && c.Nodes > 1 {
				return reproducer.WithParams(f, map[string]string{aim.Param: target})
			}
			return f
		})
	}
}

// repeated returns a case that runs its rounds several times, each with as much load as before, up to the limit of writes.
func repeated(c reproducer.Case, times int) reproducer.Case {
	if len(c.Rounds) == 0 {
		c.Load *= time.Duration(times)
	}
	c.Rounds = slices.Repeat(c.Rounds, times)
	c.Writes = min(c.Writes*times, schedule.MaxWrites)
	return c.Clone()
}
