package metrics

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/harshness"
	"chaosctl/metrics/history"
	"chaosctl/metrics/internal/model"
)

// Excuse counts events that would break a guarantee, if it were not for the state of some nodes during an interval.
type Excuse struct {
	What    string   `json:"what"` // the kind of the events, such as "failed requests"
	Count   int      `json:"count"`
	Nodes   []string `json:"nodes"`
	FromMS  float64  `json:"from_ms"`
	UntilMS *float64 `json:"until_ms"` // null if it lasts to the end of the cycle
	Reason  string   `json:"reason"`
	// AwaitsRestart is set if the excuse rests on the statement restart_after_disk_error.
	AwaitsRestart bool `json:"awaits_restart,omitempty"`
}

// Excuses returns the excuses of a cycle, in the order of time.
func Excuses(h *history.History) []Excuse { return excuses(model.New(h)) }

func excuses(m *model.Model) []Excuse {
	all := []Excuse{}
	for _, e := range m.Excuses() {
		excuse := Excuse{What: e.What, Count: e.Count, Nodes: []string{}, FromMS: Milliseconds(e.From), Reason: e.Reason}
		excuse.AwaitsRestart = e.AwaitsRestart
		for _, node := range e.Nodes {
			excuse.Nodes = append(excuse.Nodes, history.NodeName(node))
		}
		if e.Until != history.Unbounded {
			excuse.UntilMS = new(Milliseconds(e.Until))
		}
		all = append(all, excuse)
	}
	return all
}

// MustSurvive returns the acknowledged writes of rows that must exist at the end: neither a delete nor a fault may have undone them.
// They are those of the main namespace.
func MustSurvive(h *history.History) []*history.Operation {
	return model.New(h).Namespaces()[0].Required
}

// LacksChange reports whether the readings of all running nodes lack an acknowledged change of rows that the service must show.
func LacksChange(h *history.History, readings []history.Observation) bool {
	return model.LacksChange(h, readings)
}

// AwaitsCopies reports whether a key of a sharded service lacks copies in the readings of all running nodes, or has outdated ones.
func AwaitsCopies(h *history.History, readings []history.Observation) bool {
	return model.AwaitsCopies(h, readings)
}

// NeedsSecondSettling reports whether the checkers expect the nodes to settle again, because one was down when they first did.
func NeedsSecondSettling(h *history.History) bool { return model.NeedsSecondSettling(model.New(h)) }

// MayLoseEarlierKeys reports whether a cycle may remove rows of those before it on its cluster.
func MayLoseEarlierKeys(h *history.History) bool { return model.New(h).MayLoseEarlierKeys() }

// ExcusedUntil returns the time up to which faults permit the loss of operations, or 0. It is Unbounded while such a loss goes on.
func ExcusedUntil(h *history.History) time.Duration { return model.New(h).ExcusedUntil() }

// excuseCounter sums up the excuses and hints of records.
type excuseCounter struct {
	counts map[string]int
	notes  map[string]NoteKind
	losses map[string]int // by their cause
}

// ExcusedLosses is the key in Finding.Numbers for the changes that a service without the guarantee durable has lost.
const ExcusedLosses = "excused_losses"

// The causes of excused losses.
const (
	afterCrash = "after a crash"
	afterStop  = "after a clean stop"
	whileUp    = "while all nodes ran"
)

// causeOfLoss takes the harshest way in which a node of a cycle has ended.
func causeOfLoss(r Record) string {
	switch harshness.Of(r.FaultWindows...) {
	case harshness.Running:
		return whileUp
	case harshness.Stop:
		return afterStop
	default:
		return afterCrash
	}
}

func (c *excuseCounter) add(r Record) {
	for _, e := range r.Excuses {
		if e.What == model.ReadOnlyNodes {
			nodes := each.Map(e.Nodes, r.Roles.LabelOf)
			c.note("", fmt.Sprintf("only reads were tested on %s, which %s", strings.Join(nodes, ", "), e.Reason))
			continue
		}
		if c.counts == nil {
			c.counts = map[string]int{}
		}
		c.counts[e.What] += e.Count
	}
	for _, text := range r.Notes {
		c.note("", text)
	}
	for _, f := range r.Findings {
		if lost := int(f.Numbers[ExcusedLosses]); lost > 0 {
			if c.losses == nil {
				c.losses = map[string]int{}
			}
			c.losses[causeOfLoss(r)] += lost
		}
		if hint := hintOf(r, f); hint != "" {
			c.note(AdviceNote, "a missing statement would explain the failure: "+hint)
		}
	}
}

func (c *excuseCounter) note(kind NoteKind, text string) {
	if c.notes == nil {
		c.notes = map[string]NoteKind{}
	}
	if len(c.notes) < MaxKeys {
		c.notes[text] = kind
	}
}

func (c *excuseCounter) summarize(s *Summary) {
	s.Excused = maps.Clone(c.counts)
	if len(c.losses) > 0 {
		s.AddNote("", describeLosses(c.losses))
	}
	for _, text := range slices.Sorted(maps.Keys(c.notes)) {
		s.AddNote(c.notes[text], text)
	}
}

func describeLosses(losses map[string]int) string {
	parts := each.Map(slices.Sorted(maps.Keys(losses)), func(cause string) string { return fmt.Sprint(losses[cause], " ", cause) })
	text := "durable: false has excused lost changes: " + strings.Join(parts, ", ")
	if losses[afterStop] > 0 {
		text += "; survives_stop: true forbids a loss at a stop"
	}
	return text
}

// DescribeExcused lists the counts of excused events. It returns "" if there are none.
func (s Summary) DescribeExcused() string {
	var parts []string
	for _, what := range slices.Sorted(maps.Keys(s.Excused)) {
		parts = append(parts, fmt.Sprintf("%s %d", what, s.Excused[what]))
	}
	if len(parts) == 0 {
		return ""
	}
	return "excused by faults: " + strings.Join(parts, ", ")
}
