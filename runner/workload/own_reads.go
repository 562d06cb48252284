package workload

import (
	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// ownReads lets each client read its own last write once. The plan cannot do that, because it does not know which client gets a step.
// Left to chance, some short cycles would not test read-your-writes.
type ownReads struct {
	rows      *rows
	lastWrite map[int]rowKey // by client
	hasRead   map[int]bool
}

func newOwnReads(r *rows) *ownReads {
	return &ownReads{rows: r, lastWrite: map[int]rowKey{}, hasRead: map[int]bool{}}
}

// begin is Workload.Begin.
func (o *ownReads) begin(call load.Call) load.Request {
	s := o.rows.plan.steps[call.Index]
	own := o.lastWrite[call.Client]
	isOwnRead := s.action == readRow && !o.hasRead[call.Client] && own.namespace == s.namespace && o.rows.known[own].id != ""
	if isOwnRead {
		s.target = own.key
	}
	request := o.rows.request(s)
	done := request.Done
	request.Done = func(op history.Operation) {
		if done != nil {
			done(op)
		}
		switch {
		case op.Outcome != history.OK:
		case isOwnRead:
			o.hasRead[call.Client] = true
		case op.Kind == history.Write:
			o.lastWrite[call.Client] = rowKey{s.namespace, op.Key}
		}
	}
	return request
}
