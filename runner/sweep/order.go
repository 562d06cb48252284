package sweep

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"chaosctl/faults/commit"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
	"chaosctl/metrics/profile"
	"chaosctl/runner/race"
	"chaosctl/runner/schedule"
)

// Order asks a stage to choose its own rounds. It travels from the search to a shard as JSON.
type Order struct {
	Outcomes []Outcome `json:"outcomes"`
	// Roles has an entry for each role whose requests may get faults, and for each role that gets such requests.
	Roles map[string]Role `json:"roles"`
	// Done has the plans that earlier cycles have run, as Round.ID names them.
	Done []string `json:"done,omitempty"`
	// Guilty has the rounds that have failed a cycle, with a fault that names only their request.
	Guilty []Aim `json:"guilty,omitempty"`
	// ProvesEach has the operations whose damage a known entry accepts only at certain requests. An empty name stands for all.
	ProvesEach []string `json:"proves_each,omitempty"`
	// IsExtra marks a sweep beside the main one. It begins with the rounds that the other would reach last.
	IsExtra bool `json:"extra,omitempty"`
	// RepeatsTests asks whether tests pass a second time on the same data, which other cycles would need.
	RepeatsTests bool `json:"repeats_tests,omitempty"`
}

// Role names the nodes that do the job of a role.
type Role struct {
	Name     string `json:"name"`
	Selector string `json:"selector"`
}

// Aim is the place of a round, which all its outcomes share.
type Aim struct {
	Operation string `json:"operation"`
	Request   string `json:"request"`
}

// Outcome is a variant of a fault that costs at most a connection or a restart, or the fault of races.
type Outcome struct {
	// Name is a part of the names of targets.
	Name    string           `json:"name"`
	Text    string           `json:"text"`
	Target  fault.TargetType `json:"target"`
	IsMinor bool             `json:"minor,omitempty"` // Callers mostly treat it like an earlier variant.

	// Fault is Text as parsed in the shard.
	Fault fault.Fault `json:"-"`
}

func (o Outcome) needsResponse() bool {
	return slices.ContainsFunc(o.Fault.Spec.Params, func(p fault.Param) bool { return p.Name == "response" })
}

// EndsCaller reports whether a fault at a request ends the node that has sent it.
func EndsCaller(f fault.Fault) bool {
	return slices.Contains([]string{"kill", "stop", commit.KillName}, f.Spec.Name)
}

// ID is equal for the rounds of one plan in all cycles.
func (r Round) ID() string {
	return r.Operation + " " + withParams(r.Fault, map[string]any{"wait": faultTime, "for": faultTime}).Brief()
}

// Aim returns the place of the round. The request of a race is its pair.
func (r Round) Aim() Aim { return Aim{r.Operation, cmp.Or(r.Fault.Param("request"), r.Fault.Brief())} }

// faultTime bounds a fault whose caller learns its outcome at once.
const faultTime = 4 * time.Second

// The tiers of plans, in their order. In five published applications, the first two had a fifth of the tries, and found all 15 bugs.
const (
	atCommits     = iota // a lost response and a refusal at each commit, write outside a transaction, and call
	doubleClicks         // each step is sent twice
	atWrites             // a refusal at the other writes and at reads outside transactions; the other pairs
	atInnerReads         // a refusal at the other reads; the other outcomes at changes
	otherOutcomes        // the other outcomes elsewhere; all holds of each pair
	kills                // the caller is killed at each commit, write outside a transaction, and call
	otherVariants        // the other errors and endings elsewhere
	postponed            // they would mostly repeat a failure
)

// sdkAttempts outlasts the retries that the SDKs of providers make by themselves during a call.
const sdkAttempts = 3

// mostEqual is how many equal requests of one operation come before its other requests.
const mostEqual = 3

// plan is a round with its place in the queue.
type plan struct {
	Round
	target string
	// need is the test that a PASS needs and the plan gives, or "".
	need string
	// isLate is set if the request comes after the response.
	isLate bool
	rank   [5]int

	// original is the suspect that the plan repeats. If that was a race, hold is its request.
	original *try
	hold     *race.Request
	// confirmations counts the earlier repeats that have had its damage.
	confirmations int

	// The other fields matter only for calls. An attempt under a plan that is alone gets a retry, and never the next plan.
	at                                                          point
	mayLeaveNoTrace, isAlone, mustHold, needsNewData, isOfTrial bool
	misses                                                      int
}

// point is a request that each run of an operation causes, or that workers send.
type point struct {
	Request
	Operation string
	IsLate    bool
	Position  int // It counts the points of its operation.

	// Context is set for a call, and tells its variants apart. IsFirst is set if no change comes before the request.
	Context string
	IsFirst bool
}

func (p point) String() string {
	if p.Name == raceName {
		return "a race of " + p.Operation
	}
	text := fmt.Sprintf("%s → %s: %s", p.From, p.To, p.Name)
	if p.Nth > 1 {
		text += fmt.Sprintf(" (number %d)", p.Nth)
	}
	if p.Operation != schedule.AnyOperation {
		text += " in " + p.Operation
	}
	return "a fault at " + text
}

// choice is an outcome for one request.
type choice struct {
	Outcome
	// variant has the further parameters of its fault, such as the error.
	variant map[string]any
	tier    int
}

// choicesAt returns the outcomes that a request can really get, in their order.
func (o *Order) choicesAt(p point) (all []choice) {
	r := p.Request
	var last []choice
	for _, outcome := range o.Outcomes {
		switch {
		case (outcome.Target == fault.OnCommit) != r.isOfSQLite(), r.isOfSQLite() && r.IsInTransaction:
		case EndsCaller(outcome.Fault):
			last = append(last, endsAt(p, outcome)...)
		case outcome.Target == fault.OnPair, outcome.Target == fault.OnHTTPRequest && !r.IsHTTP, r.IsOneWay && outcome.needsResponse():
		case outcome.Target == fault.OnFallibleRequest:
			for i, name := range r.Errors {
				outcome.IsMinor = i > 0
				all = append(all, choice{Outcome: outcome, variant: map[string]any{"error": name}})
			}
		default:
			all = append(all, choice{Outcome: outcome})
		}
	}
	first := func(matches func(choice) bool) int { return slices.IndexFunc(all, matches) }
	lostResponse := first(choice.needsResponse)
	refusal := first(func(c choice) bool { return c.Target != fault.OnRequest })
	if refusal < 0 {
		refusal = first(func(c choice) bool { return !c.needsResponse() })
	}
	for i := range all {
		all[i].tier = tierOf(r, i == lostResponse, i == refusal, all[i].IsMinor)
	}
	return append(all, last...)
}

// endsAt returns the ways in which an outcome can end the caller. A serving node that works after its response may have that job only in
// its memory, so it is also killed before the change.
func endsAt(p point, outcome Outcome) []choice {
	switch {
	case !p.isChange() || p.IsOneWay:
		return nil
	case outcome.Fault.Name == "stop":
		return []choice{{Outcome: outcome, tier: otherVariants}}
	case p.IsLate && !p.IsOfWorker:
		return []choice{{Outcome: outcome, tier: kills, variant: map[string]any{"when": "before"}}, {Outcome: outcome, tier: kills}}
	}
	return []choice{{Outcome: outcome, tier: kills}}
}

func (r Request) isChange() bool { return !r.IsRead && !r.IsInTransaction && !r.IsHandshake }

func (r Request) isOfSQLite() bool { return r.To == history.SQLite }

func tierOf(r Request, isLostResponse, isRefusal, isMinor bool) int {
	isChange := r.isChange()
	switch {
	case r.IsHandshake && !isMinor:
		return otherOutcomes
	case r.IsHandshake:
		return otherVariants
	case isChange && (isLostResponse || isRefusal):
		return atCommits
	case isRefusal && (!r.IsRead || !r.IsInTransaction):
		return atWrites
	case isRefusal, isChange:
		return atInnerReads
	case !isMinor:
		return otherOutcomes
	}
	return otherVariants
}

// plansAt takes the time for which a fault waits for its request.
func (o *Order) plansAt(p point, patience time.Duration) (plans []*plan) {
	from, hasCaller := o.Roles[p.From]
	if !hasCaller {
		return nil
	}
	for i, c := range o.choicesAt(p) {
		if c.tier >= otherOutcomes && p.Nth > mostEqual {
			continue
		}
		f := withParams(c.Fault, map[string]any{"request": p.Name})
		f = withParams(f, map[string]any{f.Aim(len(o.Roles), 0).Param: "any"})
		f = withParams(f, map[string]any{
			f.Aim(len(o.Roles), 0).Param: from.Selector, "peers": o.Roles[p.To].Selector, "direction": "out",
			"nth": p.Nth, "count": 1, "wait": patience,
		})
		if !EndsCaller(f) {
			f = withParams(f, map[string]any{"for": max(faultTime, patience)})
		}
		if p.Context != "" && c.Target == fault.OnHTTPRequest && !p.IsLate { // A worker would use up the attempts of its job.
			f = withParams(f, map[string]any{"count": sdkAttempts})
		}
		target := fmt.Sprintf("%s%s → %s: %s: %s", profile.RequestPrefix, p.From, p.To, p.Name, c.Name)
		f = withParams(f, c.variant)
		for _, value := range c.variant {
			target += fmt.Sprint(", ", value)
		}
		need := ""
		if c.tier == atCommits && p.Nth <= mostEqual {
			need = p.String()
		}
		plans = append(plans, &plan{
			Round: Round{Operation: p.Operation, Fault: f, Position: -1}, target: target, need: need, isLate: p.IsLate,
			at: p, mayLeaveNoTrace: p.IsFirst && (!p.isChange() || c.Target == fault.OnFallibleRequest) && !EndsCaller(f),
			rank: [...]int{c.tier, countIf(p.IsLate && p.Context == ""), countIf(p.Nth > mostEqual), p.Position, i},
		})
	}
	return plans
}

// plansOfPairs gives each pair a round with its first holds, and a later one with the others. Without rows, the faults at changes
// come first: a pair may break an invariant for good, and nothing else could judge them on that cluster.
func (o *Order) plansOfPairs(pairs []history.Pair, comparesRows bool) (plans []*plan) {
	i := slices.IndexFunc(o.Outcomes, func(outcome Outcome) bool { return outcome.Target == fault.OnPair })
	if i < 0 {
		return nil
	}
	for position, pair := range pairs {
		for _, holds := range []race.Holds{race.FirstHolds, race.AllHolds} {
			tier := otherOutcomes
			if holds == race.FirstHolds {
				tier = max(doubleClicks+countIf(!pair.IsTwice()), atInnerReads*countIf(!comparesRows))
			}
			need := ""
			if holds == race.FirstHolds && pair.IsTwice() {
				need = fmt.Sprintf("a race of step %d of %s", pair.First.Number, pair.First.Operation)
			}
			f := withParams(o.Outcomes[i].Fault, race.Plan{Pair: pair, Holds: holds}.Params())
			plans = append(plans, &plan{
				Round: Round{Operation: pair.First.Operation, Fault: f, Position: -1}, need: need,
				target: profile.RacePrefix + fmt.Sprintf("%s, step %d, with %s, step %d, after %d shared steps: %s holds",
					pair.First.Operation, pair.First.Number, pair.DescribeSecond(), pair.Second.Number, pair.Shared, holds),
				rank: [...]int{tier, 1, 1, position, 0},
			})
		}
	}
	return plans
}

// remaining drops the plans that have run, and puts those last that would mostly repeat a failure. One missing transaction fails at each
// request of its operation, so a second failure postpones all of them.
func (o *Order) remaining(plans []*plan) []*plan {
	isDone := map[string]bool{}
	for _, id := range o.Done {
		isDone[id] = true
	}
	failures := map[string]int{}
	for _, aim := range o.Guilty {
		failures[aim.Operation]++
	}
	isMet := map[string]bool{}
	plans = slices.DeleteFunc(plans, func(p *plan) bool {
		hasRun := len(isDone) > 0 && isDone[p.ID()]
		isMet[p.need] = isMet[p.need] || hasRun
		return hasRun
	})
	for _, p := range plans {
		if isMet[p.need] {
			p.need = ""
		}
		if slices.Contains(o.Guilty, p.Aim()) || failures[p.Operation] >= provingRequests {
			p.rank[0] += postponed
		}
		p.rank[1] += failures[p.Operation]
		p.IsMinor = p.rank[0] >= otherOutcomes
	}
	return plans
}

// compare keeps the repeats at the head of the queue.
func (o *Order) compare(a, b *plan) int {
	byRank := slices.Compare(a.rank[:], b.rank[:])
	if o.IsExtra {
		byRank = -byRank
	}
	return cmp.Or(countIf(a.original == nil)-countIf(b.original == nil), byRank)
}

// withParams skips each value that the fault does not accept.
func withParams(f fault.Fault, params map[string]any) fault.Fault {
	texts := map[string]string{}
	for name, value := range params {
		texts[name] = fmt.Sprint(value)
	}
	if all, err := f.With(texts); err == nil {
		return all
	}
	for name, text := range texts {
		if changed, err := f.With(map[string]string{name: text}); err == nil {
			f = changed
		}
	}
	return f
}

func countIf(condition bool) int {
	if condition {
		return 1
	}
	return 0
}
