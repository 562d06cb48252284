package plugin

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
	"time"

	"chaosctl/metrics"
	"chaosctl/metrics/check"
	"chaosctl/metrics/history"
)

// checkerDescription is the answer of a checker to describe.
type checkerDescription struct {
	envelope
	Name       string `json:"name"`
	Summary    string `json:"summary"`
	Guarantee  string `json:"guarantee"`
	Family     string `json:"family"`
	ReportOnly bool   `json:"report_only"`
}

// hangPause is how long a checker that hung is not asked again. Each cycle of a stored campaign would wait for it otherwise.
const hangPause = 5 * time.Minute

// hang is a call that ran out of time.
type hang struct {
	at  time.Time
	err error
}

// Checker returns the checker of a described plug-in, or an *Error. It runs nothing.
func (p Plugin) Checker() (check.Checker, error) {
	var d checkerDescription
	if err := p.description(&d, &d.envelope, &d.Name); err != nil {
		return check.Checker{}, err
	}
	var last atomic.Pointer[hang]
	c := check.Checker{
		Name: p.Name, Definition: shorten(d.Summary, maxQuote), Guarantee: d.Guarantee, Family: d.Family, ReportOnly: d.ReportOnly,
		Check: func(c *check.Cycle) metrics.Finding {
			if h := last.Load(); h != nil && time.Since(h.at) < hangPause {
				return metrics.Finding{Verdict: metrics.Error, Reason: h.err.Error()}
			}
			f, err := p.judge(context.Background(), c.History)
			if errors.Is(err, errTimeout) {
				last.Store(&hang{time.Now(), err})
			}
			if err != nil {
				return metrics.Finding{Verdict: metrics.Error, Reason: err.Error()}
			}
			return f
		},
	}
	if c.Definition == "" {
		return check.Checker{}, p.errorf(`invalid description: it needs a "summary"`)
	}
	if err := c.Validate(); err != nil {
		return check.Checker{}, &Error{p, err}
	}
	return c, nil
}

func (p Plugin) judge(ctx context.Context, h *history.History) (metrics.Finding, error) {
	var answer struct {
		envelope
		Verdict    string             `json:"verdict"`
		Reason     string             `json:"reason"`
		Keys       []string           `json:"keys"`
		Operations []int              `json:"operations"`
		Numbers    map[string]float64 `json:"numbers"`
	}
	if err := p.Verify(); err != nil {
		return metrics.Finding{}, err
	}
	if err := p.call(ctx, supervise, request{Verb: verbCheck, History: newPlainHistory(h)}, &answer); err != nil {
		return metrics.Finding{}, err
	}
	f := metrics.Finding{Reason: answer.Reason, Keys: answer.Keys, Operations: answer.Operations, Numbers: answer.Numbers}
	switch answer.Verdict {
	case "pass":
		f.Verdict = metrics.Pass
	case "fail":
		f.Verdict = metrics.Fail
	case "inconclusive":
		f.Verdict = metrics.Inconclusive
	case "not_tested":
		f = check.NotTested(cmp.Or(answer.Reason, "the checker gave no reason"))
	default:
		return f, p.errorf(`check gave the "verdict" %.40q: it must be pass, fail, inconclusive or not_tested`, answer.Verdict)
	}
	return f, nil
}
