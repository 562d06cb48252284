package sweep

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"maps"
	"slices"
	"time"

	"chaosctl/internal/network/reply"
	"chaosctl/internal/stdlib/each"
	"chaosctl/runner/load/application"
	"chaosctl/runner/race"
	"chaosctl/runner/sweep/rows"
)

// recording holds the state that the sweep of a suite carries from one cluster to the next. Its fields are exported for gob.
type recording struct {
	// Script has the calls of the first pass.
	Script   []entry
	Subjects []*recorded
	Variants map[string]*variant
	Points   []point
	// IsPartial is set while the script lacks the end of the tests, and WasPartial once it has.
	IsPartial, WasPartial bool
	// Polls are the requests that come without any call, and Between those that have come after some.
	Polls, Between []race.Request

	IsLate, IsSlow, IsUndivided, IsRoutine map[rows.Kind]bool
	ShowsReads                             map[string]bool
	Shown, Waived                          []string

	// Done has the plans that have left the queue, Met the needs that they have met, and Suspects those that await a repeat.
	Done, Met []string
	Suspects  map[string]carriedSuspect
	// Unrepeated describes the suspects whose calls have not come again.
	Unrepeated []string
	// Uncovered has the changing requests of workers that no point has.
	Uncovered []race.Request
	// FaultyPasses counts those with a fresh try.
	FaultyPasses int

	Judge testJudge
}

type entry struct {
	Subject int
	Form    string
	At      time.Duration
	// IsOvertaken is that of its last undisturbed run.
	IsOvertaken bool
}

// recorded is the part of a subject that stands for the equal calls of a script.
type recorded struct {
	Described application.Operation
	Shape     reply.Shape
	Variant   string
	Signature string
	Latency   time.Duration
	Unseen    bool
	// Trace has the requests that each run has caused before its response.
	Trace []Request
	// Kinds are those of the first run.
	Kinds []rows.Kind
	// IDs are the numbers that each run has stored, and that were ids of its own pass.
	IDs []string
	// Wanted is the number of runs that it needs before a try.
	Wanted int
	// At most one of these is set. An equal call on the data of earlier passes may be refused, or change nothing.
	SuitsUsedData, NeedsNewData bool

	// Runs and the fields after it are filled only for the way to the next cluster.
	Runs, SerialRuns [][]rows.Change
	Tried            []race.Request
	Statuses         []int

	points map[string]point
	twice  *pair
	// lastRun is when its latest reference began.
	lastRun time.Duration
}

// variant stands for the calls of a route with one shape of response and the same changing requests.
type variant struct {
	// Late has the kinds of change that follow its response, and Lag the time until the last of them in its slow run.
	Late map[rows.Kind]bool
	Lag  time.Duration
	// LateTrace has the requests that have followed the response.
	LateTrace []Request
	// It needs a slow run while its Patience is longer than the time that one has Waited. Asked has the kinds that it may make.
	Waited, Patience time.Duration
	Asked            map[rows.Kind]bool
	// Unclear has those that its slow run has lacked beside other late work. Only some of its calls may make them.
	Unclear map[rows.Kind]bool
}

func (v *variant) awaitsSlowRun() bool { return v.Patience > v.Waited }

type carriedSuspect struct {
	Damage                 []rows.Difference
	Hold                   *race.Request
	Confirmations          int
	MustHold, NeedsNewData bool
}

func (r *recording) length() time.Duration { return r.Script[len(r.Script)-1].At }

func (s *calls) load(stored []byte) error {
	s.recording = &recording{
		Variants: map[string]*variant{}, IsLate: s.ledger.isLate, IsSlow: s.ledger.isSlow, IsUndivided: s.ledger.isUndivided,
		IsRoutine: s.ledger.isRoutine, ShowsReads: s.ledger.showsReads,
	}
	if stored == nil {
		return nil
	}
	if err := gob.NewDecoder(bytes.NewReader(stored)).Decode(s.recording); err != nil {
		return fmt.Errorf("read the recording of the tests: %w", err)
	}
	s.learnedAt = -slowestWorker
	s.shown = s.Shown
	s.Waive(s.Waived, nil)
	asRuns := func(all [][]rows.Change) []*run {
		return each.Map(all, func(changes []rows.Change) *run {
			return &run{changes: changes, isReference: true, lag: lagOf(changes)}
		})
	}
	for _, r := range s.Subjects {
		o := s.addSubject(r)
		o.runs = asRuns(r.Runs)
		if len(r.SerialRuns) > 0 {
			p := s.pairOf(o)
			p.orders[firstBefore].runs = asRuns(r.SerialRuns)
			p.tried = r.Tried
			p.statuses = r.Statuses
		}
	}
	s.planPoints(s.Points)
	s.dropPlans(func(p *plan) bool { return slices.Contains(s.Done, p.key()) })
	s.result.Untested = each.Without(s.result.Untested, s.Met)
	for key, suspect := range s.Suspects {
		s.repeatCarried(s.plans[key], suspect)
	}
	return nil
}

func lagOf(changes []rows.Change) time.Duration {
	return time.Duration(countIf(slices.ContainsFunc(changes, func(c rows.Change) bool { return c.IsLate })))
}

func (s *calls) repeatCarried(p *plan, suspect carriedSuspect) {
	repeat := *p
	repeat.hold = suspect.Hold
	repeat.confirmations = suspect.Confirmations
	repeat.mustHold = suspect.MustHold
	repeat.needsNewData = suspect.NeedsNewData
	repeat.original = &try{run: &run{}, plan: p, verdict: verdict{isJudged: true, kind: &kind{}, damage: suspect.Damage, repeats: mostRepeats}}
	s.queue = slices.Insert(s.queue, 0, &repeat)
}

// save returns the recording. That of a schedule which has run to its end lets the next cycle run it again.
func (s *calls) save() []byte {
	changesOf := func(r *run) []rows.Change { return r.changes }
	for _, o := range s.subjects {
		o.Runs = each.Map(o.runs, changesOf)
		if o.twice != nil {
			o.SerialRuns = each.Map(o.twice.orders[firstBefore].runs, changesOf)
			o.Tried = o.twice.tried
			o.Statuses = o.twice.statuses
		}
	}
	s.Shown = s.shown
	s.Suspects = map[string]carriedSuspect{}
	isDone := each.Set(slices.Collect(maps.Keys(s.plans)))
	for _, p := range s.queue {
		if t := p.original; t == nil {
			delete(isDone, p.key())
		} else if len(t.verdict.damage) > 0 {
			s.Suspects[p.key()] = carriedSuspect{t.verdict.damage, p.hold, p.confirmations, p.mustHold, p.needsNewData}
		}
	}
	s.Done = slices.Collect(maps.Keys(isDone))
	for _, p := range s.plans {
		if !slices.Contains(s.result.Untested, p.need) {
			s.Met = each.AppendNew(s.Met, p.need)
		}
	}
	if s.order == nil && s.result.Left == 0 {
		s.Done = nil
		for _, o := range s.subjects {
			o.Tried = nil
		}
	}
	var stored bytes.Buffer
	_ = gob.NewEncoder(&stored).Encode(s.recording) // All its types are known, and a buffer takes any size.
	return stored.Bytes()
}

func (s *calls) addSubject(r *recorded) *subject {
	o := &subject{Operation: r.Described, recorded: r, isUnseen: r.Unseen, again: noRun}
	s.subjects = append(s.subjects, o)
	return o
}

// addToScript follows the first pass. Equal calls with equal changes share a subject, and so are each other's references. A request or
// a change that has ever come between two calls may have come during one by chance, and so tells no calls apart.
func (s *calls) addToScript(runs []*run) {
	between := each.Filter(s.RequestsSince(s.pass.began), func(q Request) bool {
		return !slices.ContainsFunc(runs, func(r *run) bool { return r.began <= q.Sent && q.Sent <= r.ended })
	})
	s.Between = each.AppendNew(s.Between, each.Map(between, Request.unnumbered)...)
	isStray := each.Set(s.Between)
	s.noteRoutine(runs)
	for _, r := range runs {
		c := r.call
		changes := each.Filter(r.changes, func(c rows.Change) bool { return !s.IsUndivided[c.Kind()] && !s.IsRoutine[c.Kind()] })
		trace := each.Filter(r.trace, func(q Request) bool { return !isStray[q.unnumbered()] })
		names := func(trace []Request) []string {
			return each.Unique(each.Map(trace, func(q Request) string { return q.Name }))
		}
		name := fmt.Sprint(c.Route, c.response.Shape, names(each.Filter(trace, Request.isChange)))
		signature := fmt.Sprint(name, c.Form, countKinds(changes), rows.Movements(changes))
		if c.IsRead {
			r.trace = each.Filter(r.trace, func(q Request) bool { return q.IsRead || !isStray[q.unnumbered()] })
			signature = fmt.Sprint(name, names(trace))
		}
		if s.Variants[name] == nil {
			s.Variants[name] = &variant{}
		}
		c.variant = s.Variants[name]
		i := slices.IndexFunc(s.Subjects, func(other *recorded) bool { return other.Signature == signature })
		if i < 0 {
			i = len(s.subjects)
			s.Subjects = append(s.Subjects, &recorded{
				Described: application.Operation{Name: c.Route, Steps: 1, IsRead: c.IsRead, Retries: countIf(c.HasKey)},
				Shape:     c.response.Shape, Variant: name, Signature: signature, Trace: r.trace, IDs: r.ids, Wanted: 2 - countIf(c.IsRead),
				Kinds:  each.Unique(each.Map(r.changes, rows.Change.Kind)),
				Unseen: slices.ContainsFunc(r.trace, func(q Request) bool { return q.IsUnseen }),
			})
			s.addSubject(s.Subjects[len(s.Subjects)-1])
		}
		s.Script = append(s.Script, entry{Subject: i, Form: c.Form, At: r.began - runs[0].began, IsOvertaken: r.isOvertaken})
		if len(c.variant.Late) == 0 { // A recording gives no call its late changes.
			s.join(s.subjects[i], r)
		}
	}
}

// noteRoutine finds the changes that most reads make, such as that of the time of the last login. They are no part of the work of any call.
func (s *calls) noteRoutine(runs []*run) {
	reads := each.Filter(runs, func(r *run) bool { return r.call.IsRead })
	counts := map[rows.Kind]int{}
	for _, r := range reads {
		for _, kind := range each.Unique(each.Map(r.changes, rows.Change.Kind)) {
			counts[kind]++
			s.IsRoutine[kind] = counts[kind] > max(1, len(reads)/2)
		}
	}
}

func countKinds(changes []rows.Change) map[string]int {
	counts := map[string]int{}
	for _, c := range changes {
		counts[c.Table+" "+string(c.Action())]++
	}
	return counts
}

// join makes an undisturbed run a reference.
func (s *calls) join(o *subject, r *run) {
	r.isReference = true
	r.subjects = []*subject{o}
	r.call.subject = o
	if len(o.runs) < mostWitnesses && (!o.IsRead || len(o.runs) == 0) || len(o.runs) > 0 && s.awaitsWitness(o) {
		o.runs = append(o.runs, r)
	}
	o.lastRun = max(o.lastRun, r.began)
	o.Latency = max(o.Latency, new(r.last()).Latency())
	o.IDs = each.Intersect(o.IDs, r.ids)
	o.Trace = each.Filter(o.Trace, func(q Request) bool { return slices.ContainsFunc(r.trace, q.isLike) })
	o.points = nil
}

// promptTrace returns the requests of the serving nodes since a time.
func (s *calls) promptTrace(since time.Duration) []Request {
	return numbered(each.Filter(s.RequestsSince(since), func(q Request) bool { return !q.IsOfWorker }))
}

// align finds a call in the script: the next one with its form, or else with its route. Tests may run in another order, or end early.
func (s *calls) align(c *call) *subject {
	p := s.pass
	found, last := -1, -1
	for offset := range s.Script {
		i := (p.cursor + offset) % len(s.Script)
		if s.subjects[s.Script[i].Subject].Name != c.Route {
			continue
		}
		last = i
		if !p.hasCome[i] && (found < 0 || s.Script[i].Form == c.Form && s.Script[found].Form != c.Form) {
			found = i
		}
	}
	if found < 0 {
		p.isAstray = p.isAstray || !c.IsRead
		if last < 0 || !c.IsRead {
			return nil
		}
		c.entry = &s.Script[last]
		return s.subjects[c.entry.Subject]
	}
	p.hasCome[found] = true
	c.entry = &s.Script[found]
	o := s.subjects[s.Script[found].Subject]
	if !c.IsRead {
		isChange := func(e entry) bool { return !s.subjects[e.Subject].IsRead }
		p.isAstray = p.isAstray || found < p.cursor || slices.ContainsFunc(s.Script[p.cursor:found], isChange)
		p.cursor = found + 1
	}
	return o
}

// alike returns the subjects that a call may be, once its pass has left the script or its data.
func (s *calls) alike(c *call) []*subject {
	all := []*subject{c.subject}
	for _, e := range s.Script {
		o := s.subjects[e.Subject]
		isLike := e.Form == c.Form || !slices.ContainsFunc(s.Script, func(e entry) bool { return e.Form == c.Form })
		if o.Name == c.Route && o.Shape == c.subject.Shape && len(o.runs) > 0 && isLike {
			all = each.AppendNew(all, o)
		}
	}
	return all
}
