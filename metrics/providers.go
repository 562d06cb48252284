package metrics

import (
	"fmt"

	"chaosctl/internal/input/clip"
	"chaosctl/metrics/history"
)

// DuplicatesCheck is the checker that judges history.Providers. Its signature names the route, which is the place of the fix. So its
// failures are one problem with one known entry, whichever operations and faults have shown them.
const DuplicatesCheck = "provider_duplicates"

// SignatureOfDuplicate returns the signature of the failure in which a route creates a second object.
func SignatureOfDuplicate(route string) Signature {
	const maxRoute = 500
	return Signature(string(history.DoneTwice) + ": " + clip.Line(route, maxRoute))
}

// listedRepeats returns a note for each repeat at a provider that fails no cycle.
func listedRepeats(h *history.History) (notes []string) {
	if h.Providers == nil {
		return nil
	}
	for _, r := range h.Providers.Repeats {
		switch r.Kind {
		case history.RepeatedMessage:
			notes = withNew(notes, fmt.Sprintf("%s sends a mail or message twice after a fault, which cannot always be avoided: %s", r.Operation, r.Route))
		case history.RepeatedRequest:
			notes = withNew(notes, fmt.Sprintf("%s repeats %s after a fault; its response has no id, so only an invariant can check that", r.Operation, r.Route))
		case history.RepeatedObject:
		}
	}
	return notes
}
