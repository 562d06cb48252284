package network

import (
	"context"
	"regexp"
	"strconv"
	"strings"

	"chaosctl/cluster/lab"
	"chaosctl/faults/fault"
)

// Limits of a rate in bits per second. Below, a packet takes more than a second. Above, a small machine cannot fill the link.
const (
	minRate = 16e3
	maxRate = 1e9
)

// Bandwidth limits the rate of the links between nodes.
func Bandwidth() fault.Kind {
	return fault.Kind{
		Spec: linkSpec(fault.Spec{
			Name:    "bandwidth",
			Summary: "limit the bandwidth between some nodes and others, in both directions",
			Params: []fault.Param{
				fault.NodeSetParam("nodes", "any", "the nodes with slow links; any is a random node"),
				fault.NodeSetParam("peers", "all", "the nodes at the other end; any is a random other node"),
				{
					Name: "rate", Default: "1mbit", Range: "a rate from 16kbit to 1gbit, in kbit, mbit, gbit, kB/s or MB/s",
					Help: "what each link carries per second in each direction, including the headers of IP",
				},
				fault.DurationParam("for", "1s", "how long the links are slow"),
				untilParam(),
			},
			ConflictKey: "bandwidth",
			Needs:       fault.Needs{Lab: []lab.Capability{lab.Bandwidth}},
		}),
		Variants: []string{"", "rate=256kbit", "rate=64kbit"},
		New: func(p *fault.Params) fault.Injector {
			slow := readBadLinks(p, "throttled")
			rate, problem := parseRate(p.Text("rate"))
			if problem != "" {
				p.Reject("rate", problem)
			}
			slow.start = func(ctx context.Context, n lab.Network, links []lab.Link) (lab.Impairment, error) {
				throttler, ok := n.(lab.Throttler)
				if !ok {
					return nil, lacks(lab.Bandwidth)
				}
				return throttler.Throttle(ctx, links, rate)
			}
			return slow
		},
	}
}

func lacks(c lab.Capability) error {
	return &fault.UnsupportedError{Reason: "the lab cannot " + string(c), Remedy: "use another lab"}
}

var rateSyntax = regexp.MustCompile(`^([0-9]+(?:\.[0-9]+)?) ?([kKmMgG]?)(.*)$`)

// parseRate returns bits per second. It refuses units that mean bytes in some tools and bits in others.
func parseRate(text string) (bitsPerSecond int64, problem string) {
	parts := rateSyntax.FindStringSubmatch(text)
	if parts == nil {
		return 0, "is not a rate"
	}
	rate, _ := strconv.ParseFloat(parts[1], 64) // too many digits give infinity
	rate *= map[string]float64{"": 1, "k": 1e3, "m": 1e6, "g": 1e9}[strings.ToLower(parts[2])]
	switch unit := parts[3]; {
	case strings.EqualFold(unit, "bit"), strings.EqualFold(unit, "bit/s"):
	case unit == "B", unit == "B/s":
		rate *= 8
	case strings.EqualFold(unit, "bps"), unit == "b", unit == "b/s":
		return 0, "has a unit that means bytes in some tools and bits in others"
	default:
		return 0, "has no unit of a rate"
	}
	if rate < minRate || rate > maxRate {
		return 0, "is out of range"
	}
	return int64(rate), ""
}
