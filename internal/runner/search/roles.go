package search

import (
	"slices"
	"strconv"
	"strings"

	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// AimAt adapts a new generator to the roles of a system, and returns it. Roles that are all alike change no schedule.
func (g *Generator) AimAt(roles history.Roles) *Generator {
	if !slices.ContainsFunc(roles, func(r history.Role) bool { return !r.CanReplace(roles[0]) || r.HoldsData != roles[0].HoldsData }) {
		return g
	}
	g.roles = roles
	for _, k := range g.deck {
		if g.isFrequent(k) {
			g.common = append(g.common, k)
		}
	}
	g.deck = slices.DeleteFunc(g.deck, g.isFrequent)
	return g
}

// isFrequent reports whether most clusters get a kind. Between roles, slow and broken connections cause the timeouts and retries
// that applications get wrong.
func (g *Generator) isFrequent(k *kind) bool {
	return isCommon(k) || g.roles != nil && slices.Contains([]string{"latency", "reset_connections"}, k.Spec.Name)
}

// needsData reports whether a fault, given with its text, tests nothing on a node without data.
func needsData(f fault.Fault, text string) bool {
	return f.Spec.ConflictKey == "disk" || strings.Contains(text, "end=power_cut") || f.Spec.Name == "crash_at" && strings.Contains(text, "call=") ||
		slices.Contains([]string{"power_cut", "lose_disk", "revert_disk", "corrupt_file", "replace_member"}, f.Spec.Name)
}

// holders returns the nodes with data that come closest to a target.
func (d *draft) holders(target string) string {
	holding := d.roles.Holding(d.size)
	if len(holding) == d.size || target == "primary" && !slices.ContainsFunc(d.roles, history.Role.IsFrontEnd) {
		return target
	}
	shuffle(d.Rand, holding)
	named := slices.DeleteFunc(slices.Clone(holding), func(node int) bool {
		return target != "all" && !slices.Contains(strings.Split(target, "+"), strconv.Itoa(node))
	})
	switch {
	case len(named) > 0:
		return nodeSet(named)
	case target == "majority":
		return nodeSet(holding[:len(holding)/2+1])
	}
	return nodeSet(holding[:1])
}

// partner returns a role that the target probably talks to, or "" if the target is no role or all its links are to be hit.
// Roles without data often meet only in the database.
func (d *draft) partner(target string) string {
	members := d.roles.Members(target)
	if len(members) == 0 || d.IntN(3) == 0 {
		return ""
	}
	holdsData := d.roles.Of(members[0]).HoldsData
	return pick(d.Rand, slices.DeleteFunc(slices.Clone(d.roles), func(r history.Role) bool { return r.Name == target || !holdsData && !r.HoldsData })...).Name
}

// withoutParam removes a parameter from the text of a variant, and returns its value.
func withoutParam(text, name string) (rest, value string) {
	rest, params, _ := strings.Cut(strings.TrimSuffix(text, ")"), "(")
	for param := range strings.SplitSeq(params, ",") {
		if given, isNamed := strings.CutPrefix(param, name+"="); isNamed {
			value = given
		} else {
			rest = withParams(rest, param)
		}
	}
	return rest, value
}
