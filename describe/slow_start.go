package describe

import (
	"context"
	"sync"
	"time"

	"chaosctl/cluster"
	"chaosctl/internal/input/message"
	"chaosctl/internal/stdlib/wait"
)

// A first start that takes longer than slowStart reports why, in each slowStartInterval. Its time limit may be minutes away.
const (
	slowStart         = 3 * time.Second
	slowStartInterval = time.Second
)

var _ cluster.SlowStartReporter = (*adapter)(nil)

// ReportSlowStartsTo implements cluster.SlowStartReporter.
func (s *session) ReportSlowStartsTo(report func(line string)) { s.onSlowStart = report }

// noteAttempt keeps the error of a step that a start repeats, and returns it.
func (s *session) noteAttempt(node int, err error) error {
	s.startErrors.Store(node, err)
	return err
}

// watchStart reports what the start of a node waits for. If that takes long, it adds the last error and the node's own last message.
func (s *session) watchStart(n cluster.NodeConfig, awaited string) (stop func()) {
	v := s.variables(n)
	s.report(v, awaited)
	report := s.onSlowStart
	if report == nil {
		report = s.progress
	}
	if report == nil || n.HasRun {
		return func() {}
	}
	s.startErrors.Delete(n.Index)
	ctx, cancel := context.WithCancel(context.Background())
	var watching sync.WaitGroup
	watching.Go(func() {
		for pause, earlier := slowStart, ""; wait.Sleep(ctx, pause); pause = slowStartInterval {
			reason := s.whyNotReady(n)
			if pause == slowStart || message.Normalize(reason) != earlier {
				report(s.topology.roles.LabelOf(v.Name) + " waits for " + awaited + reason)
			}
			earlier = message.Normalize(reason)
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}

func (s *session) whyNotReady(n cluster.NodeConfig) (reason string) {
	last, _ := s.startErrors.Load(n.Index)
	if err, ok := last.(error); ok {
		reason = ": " + err.Error()
	}
	if n.Output == nil {
		return reason
	}
	if own := message.Last(n.Output()).Message; own != "" {
		reason += "; its log says: " + own
	}
	return reason
}
