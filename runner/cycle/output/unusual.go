package output

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"chaosctl/internal/input/clip"
	"chaosctl/internal/input/message"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
	"chaosctl/runner/cycle/behaviour"
)

// Limits, for services that log random words.
const (
	maxKinds    = 20_000 // of healthy lines
	maxParsed   = 500    // unusual kinds, and as many again that may name a problem
	maxSelected = 60
	maxText     = 400 // bytes
)

// Selection collects the lines of a kind that a role has not logged while it was healthy.
type Selection struct {
	Start  time.Time                // of the cycle
	Until  time.Time                // It leaves out later lines, unless it is zero.
	Redact func(text string) string // removes secrets

	healthy map[roleKind]bool
	lines   map[roleKind]*numberedLine
	parsed  int

	trace      message.Trace // since the last message
	last       *numberedLine // that message, if it was the first of its kind
	lastText   string        // its whole line
	endsThread bool          // that message was Python's "Exception in thread"
}

type roleKind struct{ role, kind string }

// numberedLine keeps the order of lines that have arrived together.
type numberedLine struct {
	history.OutputLine
	number int
}

// AddLogs takes the time of the first fault on the cluster. Lines without a time count only if they name a problem.
func (s *Selection) AddLogs(logs []Log, disturbed time.Time) {
	for _, log := range logs {
		for l := range log.lines(math.MaxInt64) {
			if l.at.IsZero() || !l.at.Before(disturbed) {
				break
			}
			s.AddHealthy(log.Role, l.text)
		}
	}
	for _, log := range logs {
		for l := range log.lines(math.MaxInt64) {
			switch {
			case l.isStart, !s.Until.IsZero() && l.at.After(s.Until):
			case l.at.IsZero():
				s.Add(log, l.text, history.Never)
			case !l.at.Before(disturbed) && !l.at.Before(s.Start):
				s.Add(log, l.text, l.at.Sub(s.Start))
			}
		}
		s.endTrace()
	}
}

// AddHealthy must precede Add.
func (s *Selection) AddHealthy(role, text string) {
	if s.healthy == nil {
		s.healthy = map[roleKind]bool{}
	}
	if len(s.healthy) < maxKinds {
		s.healthy[roleKind{role, behaviour.KindOf(text)}] = true
	}
}

// Add takes a line of a log, and its time in the cycle. Of a stack, it keeps only the first own frame, with the panic or exception.
func (s *Selection) Add(log Log, text string, at time.Duration) {
	if strings.TrimSpace(text) == "" || strings.HasPrefix(text, "[signal ") || s.trace.Add(text) {
		return
	}
	origin := s.trace.OriginOfNext()
	s.endTrace()
	s.last = s.addMessage(log, text, at)
	s.lastText = text
	if s.last != nil && origin.Function != "" {
		s.setOrigin(origin)
		if s.endsThread { // even a reset connection is no routine then
			s.last.Level = history.LevelError
		}
	}
	s.endsThread = strings.HasPrefix(text, "Exception in thread")
}

func (s *Selection) endTrace() {
	if s.last != nil && s.last.Frame == "" {
		s.setOrigin(s.trace.OriginOfPrevious(s.lastText))
	}
	s.last = nil
	s.trace = message.Trace{}
}

func (s *Selection) setOrigin(o message.Origin) {
	s.last.Frame = clip.Head(s.Redact(o.Function), maxText)
	s.last.Location = clip.Head(s.Redact(o.Location), maxText)
}

// addMessage returns nil unless the line is the first of an unusual kind.
func (s *Selection) addMessage(log Log, text string, at time.Duration) *numberedLine {
	key := roleKind{log.Role, behaviour.KindOf(text)}
	if s.healthy[key] {
		return nil
	}
	if first := s.lines[key]; first != nil {
		first.Repeats++
		if at != history.Never && at < first.At { // on another node of the role
			first.OutputLine = s.describe(log, text, at, first.OutputLine)
		}
		return nil
	}
	if s.lines == nil {
		s.lines = map[roleKind]*numberedLine{}
	}
	if s.parsed >= 2*maxParsed || s.parsed >= maxParsed && !message.MayNameProblem(text) {
		return nil
	}
	s.parsed++
	s.lines[key] = &numberedLine{s.describe(log, text, at, history.OutputLine{Kind: key.kind}), s.parsed}
	return s.lines[key]
}

func (s *Selection) describe(log Log, text string, at time.Duration, l history.OutputLine) history.OutputLine {
	text = s.Redact(text)
	if dir, hasDir := strings.CutSuffix(log.Path, ".log"); hasDir { // the node's folder would push the error out of the line
		text = strings.ReplaceAll(text, dir+"/", "")
	}
	parsed := message.OfLine(text)
	l.Node = log.Node
	l.At = at
	l.Line = clip.Head(parsed.Text, maxText)
	l.TraceID = parsed.TraceID
	if log.Node < 0 {
		l.Source = log.Label
	}
	switch {
	case parsed.IsError:
		l.Level = history.LevelError
	case parsed.IsWarning:
		l.Level = history.LevelWarning
	}
	return l
}

// Lines returns the gravest lines, and of those the rarest, in the order of time.
func (s *Selection) Lines() []history.OutputLine {
	s.endTrace()
	all := slices.DeleteFunc(slices.Collect(maps.Values(s.lines)), func(l *numberedLine) bool { return l.At == history.Never && l.Level == "" })
	byTime := func(a, b *numberedLine) int { return cmp.Or(cmp.Compare(a.At, b.At), a.number-b.number) }
	slices.SortFunc(all, func(a, b *numberedLine) int {
		return cmp.Or(b.Level.Rank()-a.Level.Rank(), a.Repeats-b.Repeats, byTime(b, a))
	})
	all = all[:min(len(all), maxSelected)]
	slices.SortFunc(all, byTime)
	return each.Map(all, func(l *numberedLine) history.OutputLine { return l.OutputLine })
}
