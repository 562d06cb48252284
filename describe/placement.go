package describe

import "chaosctl/describe/internal/suggest"

// Values of Definition.Placement.
const (
	replicated = "replicated"
	sharded    = "sharded"
)

// completePlacement also sets the default of copies, because no shard has a majority of all nodes.
func completePlacement(d *Definition, m *mistakes) {
	switch d.Placement {
	case "", replicated:
	case sharded:
		if _, isGiven := m.positions["guarantees.copies"]; !isGiven && d.Guarantees.Copies == 0 {
			d.Guarantees.Copies = 1
		}
	default:
		m.add("placement", "unknown placement %q: %s", d.Placement, suggest.Nearest([]string{replicated, sharded}, d.Placement))
	}
}
