package providerfeed

import (
	"cmp"

	"chaosctl/faults/proxy"
	"chaosctl/internal/stdlib/each"
	"chaosctl/metrics/history"
)

// Kept counts the different objects that some requests to one route of a provider have created. It takes a doubt in favour of the
// service: after any undo among the later requests to that provider, it returns 0.
func Kept(requests, later []proxy.Transcript, provider string) int {
	var ids []string
	for _, t := range requests {
		if e, isChange := effectOf(t, provider); isChange && e.kind == history.RepeatedObject && e.id != "" {
			ids = each.AppendNew(ids, cmp.Or(e.retryKey, e.id))
		}
	}
	for _, t := range later {
		if e, isChange := effectOf(t, provider); isChange && len(e.mayUndo) > 0 && t.Name != requests[0].Name {
			return 0
		}
	}
	return len(ids)
}
