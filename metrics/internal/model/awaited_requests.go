package model

import (
	"slices"
	"time"

	"chaosctl/metrics/history"
)

// batchTime is the time in which a worker sends the requests of one batch.
const batchTime = time.Second

// IsCalled reports whether another role sends requests to that of a node.
func (t *Traffic) IsCalled(node int) bool {
	return slices.ContainsFunc(t.kinds, func(k *requestKind) bool { return t.m.Roles.Of(k.example.To).CanReplace(t.m.Roles.Of(node)) })
}

// HoldsUp reports whether a request without a response has kept a worker from the work of some operations. The worker must not have sent
// that request since its batch. The operations must be of a kind that causes the request.
func (t *Traffic) HoldsUp(r *history.Request, tasks []Task) bool {
	hasGoneOn := slices.ContainsFunc(t.m.Requests, func(later history.Request) bool {
		return later.From == r.From && later.Name == r.Name && later.Sent > r.Sent+batchTime && later.Response == history.ResponseOK
	})
	if hasGoneOn || t.m.Roles.Of(r.From).Serves {
		return false
	}
	kind := t.kinds[slices.IndexFunc(t.kinds, func(k *requestKind) bool { return k.name == t.Name(r) })]
	isOfOtherKind := func(task Task) bool { return len(kind.causedBy) > 0 && !slices.Contains(kind.causedBy, task[0].ID) }
	return len(tasks) > 0 && !slices.ContainsFunc(tasks, isOfOtherKind)
}
