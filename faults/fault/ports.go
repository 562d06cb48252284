package fault

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"chaosctl/cluster/lab"
)

// maxPortRanges is the number of ranges that one rule of a firewall can match.
const maxPortRanges = 7

const portSets = "all, or up to 7 ports joined by +: numbers from 1 to 65535, ranges such as 7000-7002, or names of the system's ports"

// PortSet is some TCP and UDP ports. The zero value stands for all traffic.
type PortSet struct {
	ranges []lab.PortRange // sorted, and apart from each other
}

// WithPorts returns kinds whose parameters accept the names of a system's ports.
func WithPorts(kinds []Kind, ports map[string][]int) []Kind {
	kinds = slices.Clone(kinds)
	for i := range kinds {
		kinds[i].ports = ports
	}
	return kinds
}

// PortSetParam declares a parameter for Params.PortSet.
func PortSetParam(name, help string) Param {
	return Param{Name: name, Default: all, Range: portSets, Help: help}
}

// PortSet reads all, or ports, ranges and names of ports joined by +. With anything but all, the fault needs lab.Ports. The text of the
// fault has numbers instead of names, and leaves out the default.
func (p *Params) PortSet(name string) PortSet {
	p.OmitDefault(name)
	if p.Text(name) == all {
		return PortSet{}
	}
	var ranges []lab.PortRange
	for part := range strings.SplitSeq(p.Text(name), "+") {
		for _, port := range p.ports[part] {
			ranges = append(ranges, lab.PortRange{First: port, Last: port})
		}
		if r, ok := parsePortRange(part); ok {
			ranges = append(ranges, r)
		} else if len(p.ports[part]) == 0 {
			p.reject(name, "is not a set of ports"+p.listPorts(), portSets)
		}
	}
	set := PortSet{mergeRanges(ranges)}
	if len(set.ranges) > maxPortRanges {
		p.reject(name, "has too many ports", portSets)
	}
	p.canonical[name] = set.String()
	p.Need(lab.Ports)
	return set
}

func (p *Params) listPorts() string {
	if len(p.ports) == 0 {
		return ""
	}
	return fmt.Sprintf(" (the named ports are %s)", strings.Join(slices.Sorted(maps.Keys(p.ports)), ", "))
}

func parsePortRange(text string) (r lab.PortRange, ok bool) {
	low, high, isRange := strings.Cut(text, "-")
	if !isRange {
		high = low
	}
	first, firstErr := strconv.ParseUint(low, 10, 16)
	last, lastErr := strconv.ParseUint(high, 10, 16)
	return lab.PortRange{First: int(first), Last: int(last)}, firstErr == nil && lastErr == nil && first > 0 && first <= last
}

func mergeRanges(ranges []lab.PortRange) (merged []lab.PortRange) {
	slices.SortFunc(ranges, func(a, b lab.PortRange) int { return cmp.Compare(a.First, b.First) })
	for _, r := range ranges {
		if last := len(merged) - 1; last >= 0 && r.First <= merged[last].Last+1 {
			merged[last].Last = max(merged[last].Last, r.Last)
		} else {
			merged = append(merged, r)
		}
	}
	return merged
}

// IsAll reports whether the set stands for all traffic.
func (s PortSet) IsAll() bool { return len(s.ranges) == 0 }

// Contains reports whether the set has a port.
func (s PortSet) Contains(port int) bool {
	return s.IsAll() || slices.ContainsFunc(s.ranges, func(r lab.PortRange) bool { return r.First <= port && port <= r.Last })
}

// String prints the set in the syntax of parameters.
func (s PortSet) String() string {
	var parts []string
	for _, r := range s.ranges {
		if r.First == r.Last {
			parts = append(parts, strconv.Itoa(r.First))
		} else {
			parts = append(parts, fmt.Sprintf("%d-%d", r.First, r.Last))
		}
	}
	return cmp.Or(strings.Join(parts, "+"), all)
}

// Filter returns a network that affects only the traffic of these ports.
func (s PortSet) Filter(n lab.Network) (lab.Network, error) {
	if s.IsAll() {
		return n, nil
	}
	filter, ok := n.(lab.PortFilter)
	if !ok {
		return nil, &UnsupportedError{Reason: "the lab cannot " + string(lab.Ports), Remedy: "leave the port out, or use another lab"}
	}
	return filter.OnPorts(slices.Clone(s.ranges))
}

// OnPorts returns a target whose Network affects only the traffic of some ports. Its Cut separates no nodes, because they may
// still talk on other ports.
func (t Target) OnPorts(ports PortSet) (_ Target, err error) {
	t.ports = ports
	t.Network, err = ports.Filter(t.Network)
	return t, err
}
