package metrics

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"chaosctl/internal/input/clip"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// AllOrNothingCheck is the checker that judges a DatabaseComparison.
const AllOrNothingCheck = "all_or_nothing"

// SignatureOfEffect returns the signature with which an effect fails its cycle, such as "half done: signup".
func SignatureOfEffect(e history.Effect) Signature { return signatureOfDamage(e.Kind(), e.Operation) }

func signatureOfDamage(kind history.EffectKind, operation string) Signature {
	const maxOperation = 64
	return Signature(string(kind) + ": " + clip.Line(operation, maxOperation))
}

// DatabaseComparison says how the changes of operations under faults have differed from their undisturbed ones.
type DatabaseComparison struct {
	IsGuaranteed bool                 `json:"guaranteed,omitempty"` // each difference fails its cycle
	Compared     int                  `json:"compared"`             // faults
	Differences  []DatabaseDifference `json:"differences"`          // damage first
	LeftOut      []history.LeftOut    `json:"left_out,omitempty"`
	Unlearned    []string             `json:"unlearned,omitempty"` // as in history.Database
	Problem      string               `json:"problem,omitempty"`   // why it could not be compared
	Except       []string             `json:"except,omitempty"`    // as in history.Database
	Unread       []string             `json:"unread,omitempty"`    // as in history.Database
	// Uncompared has the tables that could not be compared, although a fault has hit a write to them.
	Uncompared []string `json:"uncompared,omitempty"`

	Unproven    []DatabaseDifference `json:"unproven,omitempty"` // as in history.Database
	HasRepaired bool                 `json:"repaired,omitempty"` // likewise
}

// DatabaseDifference is one way in which an operation has left other changes than an undisturbed one.
type DatabaseDifference struct {
	Kind      history.EffectKind `json:"kind"`
	Operation string             `json:"operation"`
	// Tables has the places with too much for history.DoneTwice, and else those with too little.
	Tables []history.Place `json:"tables"`
	// Written has the places with the part of an operation that is half done.
	Written []history.Place `json:"written,omitempty"`
	Retry   string          `json:"retry,omitempty"`   // as in history.Effect
	Surplus []history.Place `json:"surplus,omitempty"` // likewise
	Damage  []history.Place `json:"damage,omitempty"`  // likewise
	// Lacking has the places with too little after a race, if Tables has others.
	Lacking []history.Place `json:"lacking,omitempty"`
	// Hits has one fault for each request that has caused it.
	Hits  []Interruption `json:"hits"`
	Times int            `json:"times"`
	Cycle int            `json:"cycle"` // the first one

	HasLasted bool `json:"lasted,omitempty"` // it is unproven, but has outlasted the wait for a repair
}

// NewDatabaseDifference describes an effect of a history that has a kind.
func NewDatabaseDifference(h *history.History, e history.Effect) DatabaseDifference {
	d := DatabaseDifference{Kind: e.Kind(), Operation: e.Operation, Tables: e.Lacking(), Retry: e.Retry, Damage: e.Damage, Times: 1}
	switch d.Kind {
	case history.DoneTwice, history.Excessive:
		d.Tables = e.Places(history.PartTwice)
	case history.HalfDone:
		d.Written = e.Places(history.PartDone, history.PartBegun)
		d.Surplus = e.Surplus
		if e.Race != nil {
			d.Tables = e.Places(history.PartTwice)
		}
	case history.Duplicated:
		d.Tables = e.Places(history.PartRepeated)
	case history.Incorrect:
		d.Tables = e.Places(history.PartWrong)
	case history.Contested:
		d.Tables = e.Places(history.PartContested)
	case history.Incomplete:
	}
	if e.Race != nil && d.Kind != history.Incomplete && d.Kind != history.Contested {
		d.Lacking = e.Lacking()
	}
	d.Hits = []Interruption{}
	for _, w := range h.FaultWindows {
		if w.ID == e.Window && e.Race != nil {
			d.Hits = append(d.Hits, interruptionOfRace(*e.Race, w.Fault))
		} else if w.ID == e.Window && len(w.Requests) > 0 {
			hit := w.Requests[0]
			request := history.RequestName(h.Roles, hit.From, hit.To, hit.Name)
			if hitsNodes(w) {
				hit.Outcome = kindOf(w.Fault)
			}
			d.Hits = append(d.Hits, Interruption{Request: request, Outcome: hit.Outcome, Fault: w.Fault})
		}
	}
	return d
}

// String returns a sentence such as "deposit is done twice if the response to api → db: UPDATE accounts is lost: too much in accounts.balance".
func (d DatabaseDifference) String() string {
	text := d.Operation + " is " + string(d.Kind)
	if len(d.Hits) > 0 {
		text += " " + d.Hits[0].String()
	}
	if more := len(d.Hits) - 1; more > 0 {
		text += fmt.Sprintf(" (and at %d more)", more)
	}
	tables := listPlaces(d.Tables)
	if len(d.Lacking) > 0 {
		tables += "; too little in " + listPlaces(d.Lacking)
	}
	switch {
	case d.Kind == history.DoneTwice, d.Kind == history.Excessive:
		return text + ": too much in " + tables
	case d.Kind == history.Duplicated:
		return text + ": the same value twice in " + tables
	case d.Kind == history.Incorrect:
		return text + ": another value than usual in " + tables
	case d.Kind == history.Contested:
		return text + ": one of them is refused if they run one after the other; they have changed " + tables
	case d.Kind == history.HalfDone && d.isOfRace():
		return text + ": the one that fails leaves too much in " + tables
	case len(d.Surplus) > 0:
		return text + ": a retry completes it, but the first attempt leaves too much in " + listPlaces(d.Surplus)
	}
	text += ": too little in " + listPlaces(d.Tables)
	if d.Kind == history.Incomplete {
		return text
	}
	whole := each.Without(d.Written, d.Tables)
	if len(whole) > 0 {
		text += ", although it wrote to " + listPlaces(whole)
	}
	if d.Retry == history.RetryOK {
		return text + "; a retry succeeds, but does not mend that"
	}
	return text + "; a retry fails"
}

// symptom returns the one with which the difference would fail its cycle, as far as known entries name it.
func (d DatabaseDifference) symptom() (s Symptom) {
	s.Checker = AllOrNothingCheck
	s.Signature = signatureOfDamage(d.Kind, d.Operation)
	for _, hit := range d.Hits {
		hit.Operation = cmp.Or(hit.Operation, d.Operation)
		s = s.interruptedBy(hit)
	}
	return s
}

func (d DatabaseDifference) isOfRace() bool { return len(d.Hits) > 0 && d.Hits[0].Race != nil }

func listPlaces(places []history.Place) string {
	const most = 4
	names := each.Map(places[:min(len(places), most)], history.Place.String)
	if more := len(places) - most; more > 0 {
		names = append(names, fmt.Sprintf("%d more", more))
	}
	return strings.Join(names, ", ")
}

// compareDifferences puts damage first, and then the larger differences.
func compareDifferences(a, b DatabaseDifference) int {
	return cmp.Or(len(b.Damage)-len(a.Damage), len(b.Tables)-len(a.Tables), cmp.Compare(a.String(), b.String()))
}

// add joins the differences that have the same tables. The order of the records does not matter.
func (c *DatabaseComparison) add(d DatabaseDifference) {
	i := slices.IndexFunc(c.Differences, func(other DatabaseDifference) bool {
		hasSameRetry := other.Retry == d.Retry && slices.Equal(other.Surplus, d.Surplus) && slices.Equal(other.Damage, d.Damage)
		hasSameKind := other.Kind == d.Kind && other.isOfRace() == d.isOfRace()
		return hasSameKind && other.Operation == d.Operation && hasSameRetry && slices.Equal(other.Tables, d.Tables)
	})
	if i < 0 {
		c.Differences = append(c.Differences, d)
		return
	}
	first := c.Differences[i]
	if d.Cycle < first.Cycle {
		first, d = d, first
	}
	first.Times += d.Times
	for _, hit := range d.Hits {
		if !slices.ContainsFunc(first.Hits, func(other Interruption) bool { return other.Request == hit.Request }) {
			first.Hits = append(slices.Clip(first.Hits), hit)
		}
	}
	c.Differences[i] = first
}

func databaseComparisonOf(h *history.History, cycle int) *DatabaseComparison {
	d := h.Database
	if d == nil {
		return nil
	}
	c := &DatabaseComparison{
		IsGuaranteed: d.IsGuaranteed, Compared: d.Compared, Differences: []DatabaseDifference{}, LeftOut: d.LeftOut, Unlearned: d.Unlearned, Problem: d.Problem,
		Except: d.Except, Unread: d.Unread, Uncompared: uncomparedWrites(h), HasRepaired: d.HasRepaired,
	}
	for _, e := range d.Unproven {
		difference := NewDatabaseDifference(h, e)
		difference.Cycle = cycle
		difference.HasLasted = e.Ended > 0
		c.Unproven = append(c.Unproven, difference)
	}
	for _, stored := range d.Effects {
		if e := stored.Without(d.LeftOut); e.Kind() != "" {
			difference := NewDatabaseDifference(h, e)
			difference.Cycle = cycle
			c.add(difference)
		}
	}
	return c
}

// databaseCounter sums up the comparisons of a campaign.
type databaseCounter struct{ sum *DatabaseComparison }

func (c *databaseCounter) add(r Record) {
	d := r.Database
	if d == nil {
		return
	}
	c.sum = cmp.Or(c.sum, &DatabaseComparison{})
	c.sum.IsGuaranteed = c.sum.IsGuaranteed || d.IsGuaranteed
	c.sum.Compared += d.Compared
	c.sum.Problem = max(c.sum.Problem, d.Problem)
	c.sum.Unlearned = withNew(c.sum.Unlearned, d.Unlearned...)
	c.sum.Unread = withNew(c.sum.Unread, d.Unread...)
	c.sum.Except = withNew(c.sum.Except, d.Except...)
	c.sum.Uncompared = withNew(c.sum.Uncompared, d.Uncompared...)
	c.sum.Unproven = append(c.sum.Unproven, d.Unproven...)
	c.sum.HasRepaired = c.sum.HasRepaired || d.HasRepaired
	c.sum.LeftOut = each.AppendNew(c.sum.LeftOut, d.LeftOut...)
	for _, difference := range d.Differences {
		c.sum.add(difference)
	}
}

// summarize withdraws the places that any cycle has seen vary, unless they have failed a cycle. A comparison that was impossible is no pass.
func (c *databaseCounter) summarize(s *Summary) {
	if c.sum == nil {
		return
	}
	sum := *c.sum
	sum.Differences = []DatabaseDifference{}
	sum.Uncompared = slices.Sorted(slices.Values(sum.Uncompared))
	sum.Unproven = slices.SortedFunc(slices.Values(sum.Unproven), func(a, b DatabaseDifference) int { return a.Cycle - b.Cycle })
	sum.Unread = slices.Sorted(slices.Values(sum.Unread))
	sum.Unlearned = slices.Sorted(slices.Values(sum.Unlearned))
	sum.LeftOut = slices.SortedFunc(slices.Values(sum.LeftOut), func(a, b history.LeftOut) int {
		return cmp.Or(cmp.Compare(a.String(), b.String()), cmp.Compare(a.Operation, b.Operation))
	})
	for _, d := range c.sum.Differences {
		varies := func(p history.Place) bool {
			return !sum.Fails(d) && slices.ContainsFunc(sum.LeftOut, func(l history.LeftOut) bool { return l.Covers(d.Operation, p) })
		}
		d.Tables = slices.DeleteFunc(slices.Clone(d.Tables), varies)
		d.Written = slices.DeleteFunc(slices.Clone(d.Written), varies)
		hadSurplus := len(d.Surplus) > 0
		d.Surplus = slices.DeleteFunc(slices.Clone(d.Surplus), varies)
		hasWrittenNothing := d.Kind == history.HalfDone && len(d.Written) == 0 && !d.isOfRace()
		isMended := hadSurplus && len(d.Surplus) == 0
		if len(d.Tables) > 0 && !hasWrittenNothing && !isMended {
			sum.add(d)
		}
	}
	slices.SortFunc(sum.Differences, compareDifferences)
	s.Database = &sum
	if sum.Problem != "" {
		s.Notes = append(s.Notes, "the database was not compared: "+sum.Problem)
	}
	shouldHaveCompared := s.Search != nil || sum.Problem != ""
	unproven := slices.IndexFunc(sum.Unproven, func(d DatabaseDifference) bool {
		mayBeRepaired := sum.HasRepaired && !d.HasLasted
		return !mayBeRepaired && !slices.ContainsFunc(s.Known, func(k KnownSummary) bool { return k.Names(d.symptom()) })
	})
	switch {
	case s.Verdict != Pass:
	case unproven >= 0:
		s.Verdict = Inconclusive
		s.Reasons = append(s.Reasons, fmt.Sprintf("the time ended while the database had damage (%s): raise --for", sum.Unproven[unproven].symptom().Signature))
	case sum.IsGuaranteed && sum.Compared == 0 && shouldHaveCompared:
		s.Verdict = Inconclusive
		s.Reasons = append(s.Reasons, "all_or_nothing was not tested: "+cmp.Or(sum.Problem, "no fault at a request was compared; give the search more time with --for"))
	case len(sum.Uncompared) > 0:
		s.Verdict = Inconclusive
		s.Reasons = append(s.Reasons, fmt.Sprintf("a fault has hit a write to %s, which could not be compared: %s",
			strings.Join(sum.Uncompared, ", "), cmp.Or(sum.Problem, "too large")))
	}
}

// Fails reports whether a difference fails its cycle.
func (c *DatabaseComparison) Fails(d DatabaseDifference) bool {
	return c.IsGuaranteed || len(d.Damage) > 0
}

// DescribeDifferences returns a sentence for each difference that fails no cycle. The receiver may be nil.
func (c *DatabaseComparison) DescribeDifferences() (sentences []string) {
	if c == nil {
		return nil
	}
	for _, d := range c.Differences {
		if !c.Fails(d) {
			sentences = append(sentences, d.String())
		}
	}
	return sentences
}

// DescribeCoverage says how many faults were compared, and what was left out. The receiver may be nil.
func (c *DatabaseComparison) DescribeCoverage() (compared string, leftOut []string) {
	if c == nil {
		return "", nil
	}
	if c.Problem != "" && c.Compared == 0 { // a note has the problem
		return "", nil
	}
	var varying, large []string
	for _, l := range c.LeftOut {
		isForAll := slices.ContainsFunc(c.LeftOut, func(other history.LeftOut) bool { return other.Covers("", l.Place) })
		switch {
		case l.IsLarge:
			large = withNew(large, l.String())
		case isForAll:
			varying = withNew(varying, l.String())
		default:
			varying = withNew(varying, fmt.Sprintf("%s (for %s)", l.Place, l.Operation))
		}
	}
	add := func(title string, names []string) {
		if len(names) > 0 {
			leftOut = append(leftOut, title+strings.Join(names, ", "))
		}
	}
	add("the data of ", c.Unread)
	add("tables whose undisturbed changes vary: ", varying)
	add("tables too large to compare: ", large)
	add("the changes of operations that were mostly declined: ", c.Unlearned)
	if c.Compared == 1 {
		return "the database was compared after 1 fault", leftOut
	}
	return fmt.Sprintf("the database was compared after %d faults", c.Compared), leftOut
}

// Describe returns all sentences about the comparison. The receiver may be nil.
func (c *DatabaseComparison) Describe() []string {
	compared, leftOut := c.DescribeCoverage()
	for i, text := range leftOut {
		leftOut[i] = "not compared: " + text
	}
	all := slices.Concat([]string{compared}, c.DescribeDifferences(), leftOut)
	return slices.DeleteFunc(all, func(text string) bool { return text == "" })
}
