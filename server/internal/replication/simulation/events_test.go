//go:build integration

package simulation

// event is something that happens at a time.
type event struct {
	at int64
	do func()
}

// eventQueue is a binary heap.
type eventQueue []event

func (q *eventQueue) push(e event) {
	h := append(*q, e)
	at := len(h) - 1
	for at > 0 {
		parent := (at - 1) / 2
		if h[parent].at <= h[at].at {
			break
		}
		h[parent], h[at] = h[at], h[parent]
		at = parent
	}
	*q = h
}

func (q *eventQueue) pop() event {
	h := *q
	top := h[0]
	last := len(h) - 1
	h[0], h[last] = h[last], event{}
	h = h[:last]
	for at := 0; ; {
		least := at
		for _, child := range [2]int{2*at + 1, 2*at + 2} {
			if child < last && h[child].at < h[least].at {
				least = child
			}
		}
		if least == at {
			break
		}
		h[at], h[least] = h[least], h[at]
		at = least
	}
	*q = h
	return top
}
