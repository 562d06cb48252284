package campaign

import (
	"slices"
	"strings"

	"chaosctl/metrics/history"
)

// guarantee is a word in --guarantees.
type guarantee struct {
	name string
	set  func(*history.Guarantees)
}

func guarantees() []guarantee {
	return []guarantee{
		{"durable", func(g *history.Guarantees) { g.Durable = true }},
		{"converges", func(g *history.Guarantees) { g.Convergent = true }},
		{"catches-up", func(g *history.Guarantees) { g.CatchesUp = true }},
		{"merges-fields", func(g *history.Guarantees) { g.MergesFields = true }},
		{"bounded", func(g *history.Guarantees) { g.Bounded = true }},
		{"read-your-writes", func(g *history.Guarantees) { g.ReadYourWrites = true }},
		{"linearizable", func(g *history.Guarantees) { g.Linearizable = true }},
		{"at-least-once", func(g *history.Guarantees) { g.AtLeastOnce = true }},
		{"exactly-once", func(g *history.Guarantees) { g.ExactlyOnce = true }},
		{"ordered", func(g *history.Guarantees) { g.Ordered = true }},
		{"detects-corruption", func(g *history.Guarantees) { g.DetectsCorruption = true }},
		{"unsynced", func(g *history.Guarantees) { g.Unsynced = true }},
		{"manual-failover", func(g *history.Guarantees) { g.ManualFailover = true }},
		{"stale-reads", func(g *history.Guarantees) { g.StaleReads = true }},
	}
}

// GuaranteeNames returns the words of --guarantees.
func GuaranteeNames() []string {
	var names []string
	for _, g := range guarantees() {
		names = append(names, g.name)
	}
	return names
}

func parseGuarantees(words []string) (history.Guarantees, error) {
	var selected history.Guarantees
	if slices.Equal(words, []string{"none"}) {
		return selected, nil
	}
	all := guarantees()
	for _, name := range words {
		i := slices.IndexFunc(all, func(g guarantee) bool { return g.name == strings.TrimSpace(name) })
		if i < 0 {
			return selected, inputError("--guarantees: %q must be one of %s; none disables all", name, strings.Join(GuaranteeNames(), ", "))
		}
		all[i].set(&selected)
	}
	return selected, nil
}

// GuaranteesOf returns the words for guarantees.
func GuaranteesOf(selected history.Guarantees) []string {
	names := []string{}
	for _, g := range guarantees() {
		with := selected
		if g.set(&with); with == selected {
			names = append(names, g.name)
		}
	}
	return names
}
