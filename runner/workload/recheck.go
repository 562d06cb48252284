package workload

import (
	"cmp"
	"slices"
	"strings"

	"chaosctl/metrics/history"
	"chaosctl/runner/load"
)

// recheck only sends changes that the system has served before. Unless a hot key has failed, they hit the row of a probe: a change
// of another row could hide its loss, and a failed delete may have removed its own.
func (r *rows) recheck(like history.Operation) (load.Request, bool) {
	r.created = slices.DeleteFunc(r.created, func(k rowKey) bool { return r.known[k].id == "" })
	key := rowKey{cmp.Or(like.Namespace, r.plan.Namespace), like.Key}
	if like.Kind == history.Read {
		if len(r.created) == 0 || !slices.ContainsFunc(r.plan.steps, func(s step) bool { return s.action == readRow }) {
			return load.Request{}, false
		}
		if r.known[key].id == "" {
			key = r.created[r.prober.Rand.IntN(len(r.created))]
		}
		return r.request(step{action: readRow, namespace: key.namespace, target: key.key}), true
	}
	isProbe := func(k rowKey) bool { return strings.HasPrefix(k.key, r.prober.probePrefix()) }
	if like.Kind == history.Delete || !isProbe(key) && !strings.HasPrefix(key.key, r.prober.hotPrefix()) {
		key = rowKey{}
		for _, k := range r.created {
			if isProbe(k) {
				key = k
			}
		}
	}
	s := r.prober.write(key.key)
	if r.hasFields {
		s = r.prober.row(key.key, true)
	}
	switch s.target = key.key; {
	case like.Kind == history.Delete:
		s.action = remove
	case like.Expected != "":
		s.action = swap
	}
	isRetry := r.env.Sharded && s.action == create && key.key == like.Key // only the same key surely reaches the same shard
	return r.request(s), key.key != "" && (r.hasChanged[s.action] || isRetry)
}
