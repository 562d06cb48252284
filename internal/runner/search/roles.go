package search

import (
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
	"chaosctl/metrics/history"
)

// needsData reports whether a fault tests nothing on a node without data.
func needsData(f fault.Fault) bool {
	if stated, ok := f.Injector.(interface{ NeedsData() bool }); ok {
		return stated.NeedsData()
	}
	_, losesDisks := f.Injector.(fault.DiskLoser)
	needs := f.Spec.Needs.Lab
	changesOnlyFiles := slices.Contains(needs, lab.LocalFiles) && !slices.Contains(needs, lab.Commands)
	return losesDisks || changesOnlyFiles || f.Spec.ConflictKey == "disk"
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

// withPartner limits a fault on the links of a role to one that the profile shows. Without one, it hits all links of its nodes.
func (d *draft) withPartner(f fault.Fault, target string) fault.Fault {
	role := d.cluster.canonical(target)
	var partners []string
	for _, link := range d.targets.links {
		switch {
		case link.From == link.To:
		case link.From == role:
			partners = append(partners, link.To)
		case link.To == role:
			partners = append(partners, link.From)
		}
	}
	partner := "all"
	if len(partners) > 0 && d.IntN(3) > 0 {
		partner = d.cluster.selector(pick(d.Rand, partners...))
	}
	return d.with(f, params{"peers": partner, "to": partner})
}
