package suite

import (
	"fmt"
	"slices"

	"chaosctl/faults/proxy"
	"chaosctl/faults/proxy/providerfeed"
	"chaosctl/internal/stdlib/each"
)

// transcribeProviders keeps the changes that the application makes at external roles.
func (r *Run) transcribeProviders() {
	if r.Proxy != nil && r.Known != nil {
		r.Proxy.Transcribe(func(l proxy.Link) bool { return r.Roles.Of(l.To).External && !r.Roles.Of(l.From).External })
	}
}

// duplicate names a request with which the first attempt has created more objects at a provider than any recorded call can have, or
// returns "". The objects of the gate's own retry do not count.
func (t *trial) duplicate(variants []*variant) string {
	t.transcripts = append(t.transcripts, t.Proxy.TakeTranscripts()...)
	own := each.Filter(t.transcripts, func(x proxy.Transcript) bool { return !x.Sent.Before(t.began) })
	for _, one := range own {
		q := request{From: t.Roles.Of(one.From).Name, To: t.Roles.Of(one.To).Name, Name: one.Name}
		atProvider := each.Filter(own, func(x proxy.Transcript) bool { return x.To == one.To })
		alike := each.Filter(atProvider, func(x proxy.Transcript) bool {
			return x.Name == one.Name && (t.retried.IsZero() || x.Sent.Before(t.retried))
		})
		if len(alike) < 2 {
			continue
		}
		kept := providerfeed.Kept(alike, atProvider, q.To)
		isUsual := func(v *variant) bool { _, most := v.counts(q); return kept <= max(1, most) }
		if !slices.ContainsFunc(variants, isUsual) {
			return fmt.Sprintf("%d objects with %v", kept, q)
		}
	}
	return ""
}
