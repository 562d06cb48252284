package transfer

import (
	"errors"

	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

// Report lists what a transfer did not store, and what it overwrote.
type Report struct {
	Refused  []*service.BatchError // one per memory or link
	Archived []memory.Memory       // see service.ImportResult
}

func (r *Report) add(other Report) {
	r.Refused = append(r.Refused, other.Refused...)
	r.Archived = append(r.Archived, other.Archived...)
}

// Errors returns one line per refused memory or link.
func (r Report) Errors() []string {
	texts := make([]string, len(r.Refused))
	for i, err := range r.Refused {
		texts[i] = err.Error()
	}
	return texts
}

// Dropped counts the refused memories and links, except for memories that wait for approval, or that a merge has found deleted.
func (r Report) Dropped() (count int) {
	for _, err := range r.Refused {
		if _, isQueued := errors.AsType[*service.QueuedError](err); !isQueued && !errors.Is(err, service.ErrDeleted) {
			count++
		}
	}
	return count
}
