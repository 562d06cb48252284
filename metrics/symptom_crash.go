package metrics

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/message"
	"chaosctl/metrics/failure"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// The checkers of processes.
const (
	assertionsCheck     = "service_assertions"
	crashLogCheck       = "crash_log"
	crashRecoveryCheck  = "crash_recovery"
	unexpectedExitCheck = "unexpected_exit"
)

// crash is the evidence against one run of a node, from its start to its exit.
type crash struct {
	message.Crash
	node, run int
	role      string        // empty if all nodes are alike
	checkers  []string      // the clearest first
	reason    string        // of the first checker
	at        time.Duration // it had happened by then; 0 is unknown
	status    string        // of a process that ended by itself

	listedAs Signature // of the symptom that has it

	isDamage   bool
	isAtStart  bool // it never became ready
	needsPeers bool // in that start
}

func (c *crash) isHang() bool { return c.isAtStart && len(c.checkers) == 1 && c.status == "" }

// mayLackPeers reports whether the absence of another node can explain the crash.
func (c *crash) mayLackPeers() bool {
	if c.isHang() {
		return c.needsPeers
	}
	return c.checkers[0] != crashLogCheck && message.IsAboutPeers(c.Message)
}

// symptom names a crash by its kind, its message and its function. A crash during the start gets another title, but the same signature
// as a later one, because a race may decide whether the node was ready.
func (c *crash) symptom() Symptom {
	k := symptomKind{"crash", "A node crashes"}
	text := message.Normalize(c.Message)
	switch {
	case c.isDamage:
		k = symptomKind{"damaged data", "A node reports damaged data"}
	case c.isHang():
		k = symptomKind{"never ready", "A restarted node never becomes ready"}
	case c.isAtStart:
		k.title = "A node cannot restart"
	}
	s := k.symptom(c.checkers[0], text)
	s.Reason = c.reason
	s.SeenMS = Milliseconds(c.at)
	s.addFollowing(c.checkers...)
	switch {
	case text != "" && c.Frame != "":
		s.extend(failure.FramePrefix + message.Shorten(message.OneLine(c.Frame)) + ")")
	case text == "" && c.status != "":
		s.extend(": no message, " + message.OneLine(strings.TrimSuffix(c.status, " (core dumped)")))
	}
	if text == "" && c.role != "" { // nothing else tells the programs apart
		s.extend(", role " + message.OneLine(c.role))
	}
	return s
}

// alias returns the signature that the crash has with the other reading of its stack.
func (c *crash) alias() Signature {
	alias := *c
	alias.Frame = cmp.Or(c.FormerFrame, c.Frame)
	if c.Former != "" {
		alias.Crash = message.Crash{Message: c.Former}
	}
	return alias.symptom().Signature
}

// keepsDown reports whether the node was down after the crash, during a part of an interval.
func (c *crash) keepsDown(m *model.Model, i model.Interval) bool {
	hasEnded := slices.Contains(c.checkers, unexpectedExitCheck) || slices.Contains(c.checkers, crashRecoveryCheck)
	if !hasEnded || c.at > i.Until {
		return false
	}
	return c.isAtStart || model.WasDown(m, c.node, model.Interval{From: max(i.From, c.at), Until: i.Until})
}

// crashes has at most one entry for each run of a node.
type crashes []*crash

// add notes the evidence of a checker against the run of a node at a time.
func (all *crashes) add(m *model.Model, node int, during time.Duration, checker, reason string) *crash {
	run := 0
	for _, r := range m.Restarts {
		run += countIf(r.Node == node && r.Started <= during)
	}
	i := slices.IndexFunc(*all, func(c *crash) bool { return c.node == node && c.run == run })
	if i < 0 {
		i = len(*all)
		*all = append(*all, &crash{node: node, run: run, role: m.Roles.Of(node).Name, reason: reason})
	}
	c := (*all)[i]
	c.checkers = append(c.checkers, checker)
	return c
}

func (all *crashes) addLines(m *model.Model) {
	for _, l := range m.CrashLines {
		if m.AllowsCrashLine(l) {
			continue
		}
		during := l.From
		if i := slices.IndexFunc(m.Exits, func(e history.Exit) bool { return e.Node == l.Node && !e.Expected }); i >= 0 && during == 0 {
			during = min(m.Exits[i].At, cmp.Or(l.Until, history.Unbounded)) // the line may have no time
		}
		reason := fmt.Sprintf("the log of %s says %q", m.Roles.Label(l.Node), message.OneLine(l.Line))
		if c := all.add(m, l.Node, during, crashLogCheck, reason); c.Message == "" {
			c.Crash = cmp.Or(message.Crash{Message: l.Message, Frame: l.Frame, FormerFrame: l.FormerFrame}, message.At([]string{l.Line}, 0))
			c.isDamage = l.Damage
			c.at = l.Until
		}
	}
}

func (all *crashes) addFailedStarts(m *model.Model) {
	for _, r := range m.Restarts {
		if r.Ready != history.Never || m.AllowsFailedStart(r) {
			continue
		}
		c := all.add(m, r.Node, r.Started, crashRecoveryCheck, model.DescribeFailedStart(m, r))
		c.isAtStart = true
		c.needsPeers = r.Joined
		if strings.HasPrefix(r.Error, message.JobFailure) { // the log of the node says nothing about it
			c.Message = r.Error
			continue
		}
		ended := m.StartTime(r).Until
		if i := slices.IndexFunc(m.Exits, func(e history.Exit) bool { return e.Node == r.Node && e.At == ended }); i >= 0 {
			c.endWith(m.Exits[i])
		}
		c.Crash = cmp.Or(c.Crash, message.OfFailedStart(r.Error))
	}
}

func (all *crashes) addExits(m *model.Model) {
	for _, e := range m.Exits {
		if !e.Expected && !m.AllowsExit(e) {
			all.add(m, e.Node, e.At, unexpectedExitCheck, model.DescribeExit(m, e)).endWith(e)
		}
	}
}

func (c *crash) endWith(e history.Exit) {
	c.Crash = cmp.Or(c.Crash, message.Crash{Message: e.Message, Frame: e.Frame, Former: e.FormerMessage, FormerFrame: e.FormerFrame})
	c.at = min(e.At, cmp.Or(c.at, e.At))
	if !e.Expected {
		c.status = e.Status
	}
}

// crashesOf returns the crashes in the order in which one may explain another.
func crashesOf(m *model.Model, deciding []Finding) crashes {
	var all crashes
	if hasFailed(deciding, crashLogCheck) {
		all.addLines(m)
	}
	if hasFailed(deciding, crashRecoveryCheck) {
		all.addFailedStarts(m)
	}
	if hasFailed(deciding, unexpectedExitCheck) {
		all.addExits(m)
	}
	innocence := func(c *crash) int {
		if !c.mayLackPeers() {
			return 0
		}
		return 1 + countIf(c.Message == "" || message.IsAboutPeers(c.Message))
	}
	slices.SortStableFunc(all, func(a, b *crash) int { return cmp.Or(innocence(a)-innocence(b), cmp.Compare(a.at, b.at)) })
	return all
}

// giveUpMS allows for nodes that wait for each other and give up at about the same time. A crash can explain one that was seen up to
// this much earlier.
const giveUpMS = 1000

// addCrashes adds the broken assertions, the crashes and the failed starts.
func (all *symptoms) addCrashes(m *model.Model, deciding []Finding, crashes crashes) {
	var asserted map[int][]Signature
	if hasFailed(deciding, assertionsCheck) {
		asserted = all.addAssertions(m)
	}
	for _, c := range crashes {
		alias := c.alias()
		c.Message = message.WithoutCheckout(c.Message, m.Checkout)
		s := c.symptom().withAlias(alias)
		c.listedAs = all.addUnder(s, func(cause Symptom) bool {
			fitsMessage := s.Message == "" || strings.Contains(s.Message, cause.Message)
			if slices.Contains(asserted[c.node], cause.Signature) && fitsMessage {
				return true
			}
			mayBeEarlier := s.SeenMS == 0 || cause.SeenMS <= s.SeenMS+giveUpMS
			return c.mayLackPeers() && isNodeDown(cause) && mayBeEarlier
		})
	}
}

// addAssertions adds a symptom for each broken assertion, and returns their signatures by node.
func (all *symptoms) addAssertions(m *model.Model) map[int][]Signature {
	asserted := map[int][]Signature{}
	for _, n := range m.Assertions {
		for _, a := range n.Reported {
			if !a.Broken {
				continue
			}
			s := assertionSymptom(a.Message)
			if len(*all) > 0 { // the reason of the checker begins with the first one
				s.Reason = m.Roles.Label(n.Node) + " broke " + message.OneLine(a.String())
			}
			all.add(s)
			asserted[n.Node] = append(asserted[n.Node], s.Signature)
		}
	}
	return asserted
}

// assertionSymptom keeps the numbers in the name of an assertion, which is a constant.
func assertionSymptom(name string) Symptom {
	return symptomKind{"assertion", "An assertion is broken"}.symptom(assertionsCheck, message.Shorten(message.OneLine(name)))
}

func isNodeDown(s Symptom) bool { return s.Covers(unexpectedExitCheck) || s.Covers(crashRecoveryCheck) }

func isCrash(s Symptom) bool { return isNodeDown(s) || s.Covers(crashLogCheck) }
