package sweep

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/race"
)

// raceName is that of the point at which a call is sent twice.
const raceName = "a second call"

// isLike allows for names that get more general as similar requests come.
func (r Request) isLike(other Request) bool {
	hasName := protocol.Matches(r.Name, other.Name) || protocol.Matches(other.Name, r.Name)
	return r.From == other.From && r.To == other.To && r.Nth == other.Nth && hasName
}

// place is equal for the points of all subjects that one plan may take.
func (p point) place() string { return fmt.Sprint(p.Operation, p.Request.Request, p.Context) }

func (p *plan) key() string { return fmt.Sprint(p.ID(), p.Position, p.at.place()) }

// pointsOf returns the points of a subject by their places.
//
// Suppose that an order with a coupon spends that before it inserts its row. A refusal of the insert then leaves something else than in
// an order without one. So two calls share a point only if the same changes come before it.
func (s *calls) pointsOf(o *subject) map[string]point {
	if o.points != nil || o.Shape.Class >= http.StatusInternalServerError || o.Shape.Class == history.NoResponse {
		return o.points
	}
	o.points = map[string]point{}
	positions := map[string]int{} // The links take turns.
	add := func(q Request, p point) {
		q.Keys, q.Sent = nil, 0
		p.Request = q
		p.Operation = o.Name
		p.Position = positions[q.From+q.To] + len(o.Trace)*countIf(q.IsOfWorker && q.IsAtQueue)
		positions[q.From+q.To] += countIf(q.isChange())
		if !o.Shape.HasError || q.isChange() {
			p.Context = fmt.Sprint(o.Shape.HasError, p.Context)
			o.points[p.place()] = p
		}
	}
	isWork := func(q Request) bool { return q.isChange() && !s.isOfEachCall(q) }
	var before []string
	for i, q := range o.Trace {
		context := fmt.Sprint(before, slices.ContainsFunc(o.Trace[i+1:], isWork))
		if !q.isChange() {
			context = fmt.Sprint(len(before) > 0)
		}
		add(q, point{Context: context, IsFirst: len(before) == 0})
		if isWork(q) {
			before = each.AppendNew(before, q.Name)
		}
	}
	for _, q := range s.Variants[o.Variant].LateTrace {
		add(q, point{Context: "late", IsLate: true})
	}
	if !o.IsRead && len(before) > 0 {
		add(Request{Request: race.Request{Name: raceName, IsRead: true}}, point{Context: fmt.Sprint(before)})
	}
	return o.points
}

// isOfEachCall reports whether calls that only read make a change too, such as that of the time of the last login.
func (s *calls) isOfEachCall(q Request) bool {
	return slices.ContainsFunc(s.subjects, func(o *subject) bool { return o.IsRead && slices.ContainsFunc(o.Trace, q.isLike) })
}

// planCalls adds the points that the subjects have got since the last pass, and drops those that none has any more. Of the races of a
// route, it takes that of its most common calls. Code that all routes share, and the polls of workers, get their faults once.
func (s *calls) planCalls() {
	calls := map[string]int{}
	var all []point
	for _, e := range s.Script {
		points := s.pointsOf(s.subjects[e.Subject])
		for _, place := range slices.Sorted(maps.Keys(points)) {
			calls[place]++
			if calls[place] == 1 {
				all = append(all, points[place])
			}
		}
	}
	slices.SortStableFunc(all, func(a, b point) int { return calls[b.place()] - calls[a.place()] })
	known := len(s.Points)
	for _, p := range all {
		isShared := p.IsFirst && p.isChange() && s.isOfEachCall(p.Request) || p.IsLate && (p.IsRead || slices.Contains(s.Polls, p.unnumbered()))
		isPlanned := func(other point) bool {
			isSame := other.Request.Request == p.Request.Request && calls[other.place()] > 0
			return isSame && (other.place() == p.place() || isShared && s.order != nil || p.Name == raceName && other.Operation == p.Operation)
		}
		if !slices.ContainsFunc(s.Points, isPlanned) {
			s.Points = append(s.Points, p)
		}
	}
	s.planPoints(s.Points[known:])
	s.dropPlans(func(p *plan) bool {
		if calls[p.at.place()] == 0 {
			s.meetNeed(p)
		}
		return calls[p.at.place()] == 0
	})
	s.Uncovered = slices.DeleteFunc(s.Uncovered, func(q race.Request) bool {
		return slices.Contains(s.Polls, q) || slices.ContainsFunc(s.Points, func(p point) bool { return p.unnumbered() == q })
	})
}

func (r Request) unnumbered() race.Request {
	r.Nth = 0
	return r.Request
}

// planPoints gives some points the plans of the order, or the rounds of the schedule that name them.
func (s *calls) planPoints(points []point) {
	var requests []point
	var others []*plan
	for _, p := range points {
		step := history.OperationStep{Operation: p.Operation, Number: 1}
		switch {
		case s.order == nil:
			s.queue = append(s.queue, s.namedPlansAt(p)...)
		case p.Name == raceName:
			for _, own := range s.order.plansOfPairs([]history.Pair{{First: step, Second: step}}, s.ComparesRows) {
				own.at = p
				others = append(others, own)
			}
		default:
			requests = append(requests, p)
		}
	}
	s.plan(requests, others)
	for _, p := range s.queue {
		if p.original == nil {
			s.plans[p.key()] = p
		}
	}
}

func (s *calls) namedPlansAt(p point) (plans []*plan) {
	for _, r := range s.rounds {
		_, isRace := r.race()
		pattern := r.Fault.Param("request")
		isNamed := protocol.Matches(pattern, p.Name) || protocol.Matches(p.Name, pattern)
		isNth := fmt.Sprint(p.Nth) == cmp.Or(r.Fault.Param("nth"), "1")
		hasRoute := r.Operation == p.Operation || strings.HasPrefix(p.Operation, r.Operation+" ") // It may leave out an operation of GraphQL.
		if hasRoute && (p.Name == raceName) == isRace && (isRace || isNamed && isNth) {
			r.Operation = p.Operation
			plans = append(plans, &plan{Round: r, at: p, isLate: p.IsLate})
		}
	}
	return plans
}

// fits reports whether a subject has the point of a plan. The races of a route stay with the subject that has run in series.
func (s *calls) fits(p *plan, o *subject) bool {
	if p.Operation != o.Name {
		return false
	}
	_, hasPoint := s.pointsOf(o)[p.at.place()]
	hasRaced := func(other *subject) bool {
		_, hasPoint := s.pointsOf(other)[p.at.place()]
		return hasPoint && other.twice != nil && !other.NeedsNewData
	}
	return hasPoint && (p.at.Name != raceName || o.twice != nil || !slices.ContainsFunc(s.subjects, hasRaced))
}

// isReady reports whether the undisturbed runs of a subject can judge a try in the present pass.
func (s *calls) isReady(o *subject) bool {
	return len(o.runs) >= o.Wanted && !s.Variants[o.Variant].awaitsSlowRun() && (s.passes == 1 || o.SuitsUsedData || o.IsRead)
}

// mayProve keeps the leftovers of earlier tries from failing a repeat. An undisturbed run must have shown that they do not matter, after
// each fresh try of this pass that has left any, and after the suspect if its cluster is the same.
//
// What two equal calls do may depend on the calls before them, as if every fifth one closes an invoice. Their serial run and their race then
// need the same past.
func (s *calls) mayProve(p *plan, o *subject) bool {
	if s.needsSamePast(p, o) {
		return s.passes == 1 && !s.pass.isLoud
	}
	hasWitness := s.passes == 1 || p.original == nil || o.lastRun > p.original.began || o.IsRead
	return hasWitness && (s.pass.lastLoud == 0 || o.lastRun > s.pass.lastLoud)
}

// needsSamePast holds for a race if its call needs new data, or if an equal call has had other changes.
func (s *calls) needsSamePast(p *plan, o *subject) bool {
	if p.needsNewData || p.at.Name != raceName || o.NeedsNewData {
		return p.needsNewData || p.at.Name == raceName
	}
	forms := each.Map(each.Filter(s.Script, func(e entry) bool { return s.subjects[e.Subject] == o }), func(e entry) string { return e.Form })
	return slices.ContainsFunc(s.Script, func(e entry) bool {
		other := s.subjects[e.Subject]
		return other != o && other.Name == o.Name && other.Shape == o.Shape && slices.Contains(forms, e.Form)
	})
}

func (s *calls) awaitsWitness(o *subject) bool {
	return slices.ContainsFunc(s.queue, func(p *plan) bool { return s.isProof(p) && s.fits(p, o) && !s.mayProve(p, o) && !s.needsSamePast(p, o) })
}

// ahead returns the subjects that the pass may still reach, and on whose data they can run.
func (s *calls) ahead() (subjects []*subject) {
	for i, e := range s.Script[s.pass.cursor:] {
		if o := s.subjects[e.Subject]; !s.pass.hasCome[s.pass.cursor+i] && (s.passes == 1 || !o.NeedsNewData) {
			subjects = each.AppendNew(subjects, o)
		}
	}
	return subjects
}

// due returns the plans that a pass may run, in their order. The first one with faults takes only the first tier, and each later one a
// further tier, so that no call stays idle for long.
func (s *calls) due() []*plan {
	if len(s.queue) == 0 {
		return nil
	}
	first := max(0, slices.IndexFunc(s.queue, func(p *plan) bool { return p.original == nil }))
	tier := max(s.queue[first].rank[0], min(s.FaultyPasses, atInnerReads))
	return each.Filter(s.queue, func(p *plan) bool { return p.original != nil || p.rank[0] <= tier && s.Elapsed() < s.Until })
}

func (s *calls) fitsAny(p *plan, subjects []*subject) bool {
	return slices.ContainsFunc(subjects, func(o *subject) bool { return s.fits(p, o) })
}

// choose returns the plan for the present call, or nil. A refusal that can leave no trace comes before the others, because the call can
// then take another one. Fresh tries wait while a repeat lies ahead.
func (s *calls) choose() *plan {
	c := s.present
	o := c.subject
	switch {
	case o.recorded == nil, !s.isReady(o), s.pass.isFaultless, s.isSpent:
		return nil
	case s.pass.trial != nil:
		return s.chooseForTrial(o)
	}
	due := s.due()
	fitting := each.Filter(due, func(p *plan) bool { return s.fits(p, o) && (len(c.chain) == 0 || !s.isProof(p) && !p.isAlone) })
	needsNoHold := func(e entry) bool { return e.Subject == c.entry.Subject && !e.IsOvertaken }
	i := slices.IndexFunc(fitting, func(p *plan) bool { return s.isProof(p) && s.mayProve(p, o) })
	switch {
	case i < 0:
	case !c.entry.IsOvertaken || s.order == nil || s.length() > s.Limit || o.NeedsNewData || !slices.ContainsFunc(s.Script, needsNoHold):
		return fitting[i]
	default: // The next pass has a call at which the tests need not wait.
		due = each.Without(due, each.Filter(fitting, s.isProof))
		fitting = each.Intersect(fitting, due)
	}
	ahead := append(s.ahead(), o)
	if len(fitting) == 0 || slices.ContainsFunc(due, func(p *plan) bool { return s.isProof(p) && s.fitsAny(p, ahead) }) {
		return nil
	}
	return fitting[max(0, slices.IndexFunc(fitting, func(p *plan) bool { return p.mayLeaveNoTrace && !p.isAlone }))]
}
