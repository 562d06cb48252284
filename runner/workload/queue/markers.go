package queue

import (
	"fmt"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// markersAtOnce is enough to reach each of a few partitions that a queue does not reveal.
const markersAtOnce = 32

const markerSuffix = "-marker"

// markerSender enqueues the messages whose arrival shows that a drain has reached the end of a queue.
type markerSender struct{ sent, failed int }

// send enqueues a new marker. After a failure, it tries the nodes in turn.
func (s *markerSender) send(env load.Env, do func(load.Request) history.Operation, enqueue func(string) load.Request) (string, history.Operation) {
	s.sent++
	message := fmt.Sprintf("%s/%d%s", env.Namespace, s.sent, markerSuffix)
	r := enqueue(message)
	if nodes := env.Remaining(); s.failed > 0 {
		r.Route = load.To(nodes[s.failed%len(nodes)].Index)
	}
	op := do(r)
	if op.Outcome != history.OK {
		s.failed++
	}
	return message, op
}
