// Package firewall drops and delays packets on a host that has other work too. Each rule has chains of its own, and names addresses
// and ports.
package firewall

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"chaosctl/internal/stdlib/each"
)

// Flow selects TCP and UDP packets. It needs the ports of at least one side. The address on this host may be unspecified, for all
// that it has, with those of broadcasts.
type Flow struct {
	From, To           netip.Addr
	FromPorts, ToPorts []uint16 // none for any
	// Outgoing selects packets where they are sent. That is a little less like a real network than at their receiver: a program
	// that sends a datagram gets an error.
	Outgoing bool
	// Group, unless it is 0, selects only the sockets of processes in this group. For incoming packets, a rule with Tag must have
	// been active when the connection was opened.
	Group uint32
	// ToSeveral selects only broadcasts and multicasts.
	ToSeveral bool
}

// Rule says what happens to the packets of some flows. By default, all are dropped.
type Rule struct {
	Flows         []Flow
	Loss          float64       // above 0: the probability with which a packet is dropped
	Delay, Jitter time.Duration // above 0: packets are delayed instead
	Rate          int64         // above 0: the IPv4 packets of each sender are delayed to this many bits per second instead
	Tag           bool          // packets pass, and their connections are tagged with the group; it needs no ports
	Redirect      uint16        // above 0: outgoing TCP connections of a group go to this port of the host instead; it needs no ports
	// Admitted limits the rule to new TCP connections from other hosts than these. Its flows need no sender.
	Admitted []netip.Addr
	// ExceptGroup, unless it is 0, limits the rule to new TCP connections of processes that are neither root nor in this group.
	// Its flows must be outgoing.
	ExceptGroup uint32
}

// Control is the SSH connection of the agent, which no rule may touch. It is zero if there is none.
type Control struct{ Client, Server netip.AddrPort }

// maxPorts is the limit of the iptables match multiport.
const maxPorts = 15

// tagMask covers the bits of a connection's mark that hold the low bits of a group. Kubernetes and Tailscale use others.
const (
	tagShift = 24
	tagMask  = 0x7f << tagShift
)

func tag(group uint32) string { return fmt.Sprintf("%#x/%#x", group<<tagShift&tagMask, tagMask) }

// IsQueued reports whether the packets go through a queue of the agent.
func (r Rule) IsQueued() bool { return r.Delay > 0 || r.Rate > 0 }

// IsIPv6 reports whether the flows have addresses of IPv6.
func (r Rule) IsIPv6() bool { return r.Flows[0].From.Is6() }

// Table returns the table for a rule.
func (f Firewall) Table(r Rule) string {
	switch {
	case r.IsQueued():
		return f.QueueTable(r.IsIPv6())
	case r.Tag:
		return "mangle"
	case r.Redirect > 0:
		return "nat"
	}
	return "filter"
}

// Check returns an error if the rule could touch more than the ports of nodes.
func (r Rule) Check(control Control) error {
	if len(r.Flows) == 0 {
		return errors.New("a rule needs a flow")
	}
	for _, f := range r.Flows {
		switch port := control.Server.Port(); {
		case !f.From.IsValid() || !f.To.IsValid() || f.From.IsUnspecified() && !f.Outgoing && r.Admitted == nil || f.To.IsUnspecified() && f.Outgoing:
			return errors.New("a rule needs the addresses of both ends")
		case f.From.Is4() != r.Flows[0].From.Is4() || f.To.Is4() != f.From.Is4():
			return fmt.Errorf("a rule cannot mix IPv4 and IPv6, as from %v to %v", f.From, f.To)
		case r.Rate > 0 && !f.From.Is4():
			return errors.New("the bandwidth can only be limited for IPv4")
		case len(f.FromPorts)+len(f.ToPorts) == 0 && (f.Group == 0 || !r.Tag && r.Redirect == 0):
			return fmt.Errorf("a rule from %v to %v needs a port", f.From, f.To)
		case port != 0 && f.Outgoing && slices.Contains(f.FromPorts, port), port != 0 && !f.Outgoing && slices.Contains(f.ToPorts, port):
			return fmt.Errorf("port %d carries the control connection, which a fault must not cut", port)
		}
	}
	return nil
}

// Lines returns the rules of iptables for a chain. The queue is the one that delays packets.
func (r Rule) Lines(outgoing bool, control Control, queue uint16) []string {
	var lines []string
	for _, f := range r.Flows {
		if f.Outgoing != outgoing {
			continue
		}
		for _, match := range f.matches(r.protocols()) {
			lines = append(lines, match+" "+r.target(f, queue))
			if r.Loss > 0 { // a packet that two flows select gets one chance
				lines = append(lines, match+" -j RETURN")
			}
		}
	}
	if len(lines) > 0 && r.hasExceptions() {
		lines = append(r.exceptions(), lines...)
	}
	if len(lines) == 0 || !control.Client.IsValid() || control.Client.Addr().Is4() != r.Flows[0].From.Is4() {
		return lines
	}
	from, to := control.Client, control.Server // its client's port may happen to be that of a node
	if outgoing {
		from, to = to, from
	}
	return slices.Insert(lines, 0, fmt.Sprintf("-s %v -d %v -p tcp --sport %d --dport %d -j RETURN",
		from.Addr().WithZone(""), to.Addr().WithZone(""), from.Port(), to.Port()))
}

func (r Rule) hasExceptions() bool { return r.Admitted != nil || r.ExceptGroup != 0 }

func (r Rule) exceptions() []string {
	const established = "-p tcp ! --syn -j RETURN"
	if r.ExceptGroup != 0 {
		return []string{established, "-m owner --uid-owner 0 -j RETURN", fmt.Sprintf("-m owner --gid-owner %d --suppl-groups -j RETURN", r.ExceptGroup)}
	}
	lines := []string{established, "-i lo -j RETURN"}
	for _, address := range r.Admitted {
		lines = append(lines, fmt.Sprintf("-s %v -j RETURN", address.WithZone("")))
	}
	return lines
}

func (r Rule) protocols() []string {
	if r.Redirect > 0 || r.hasExceptions() {
		return []string{"tcp"}
	}
	return []string{"tcp", "udp"}
}

func (r Rule) target(f Flow, queue uint16) string {
	switch {
	case r.Tag:
		return "-m conntrack --ctdir ORIGINAL -j CONNMARK --set-xmark " + tag(f.Group)
	case r.Redirect > 0:
		return fmt.Sprint("-j REDIRECT --to-ports ", r.Redirect)
	case r.IsQueued():
		return fmt.Sprint("-j NFQUEUE --queue-bypass --queue-num ", queue) // without the agent, packets pass
	case r.Loss > 0:
		return fmt.Sprintf("-m statistic --mode random --probability %.6f -j DROP", r.Loss)
	}
	return "-j DROP"
}

func (f Flow) matches(protocols []string) []string {
	owner := ""
	if f.Group != 0 && f.Outgoing {
		owner = fmt.Sprintf(" -m owner --gid-owner %d --suppl-groups", f.Group)
	} else if f.Group != 0 {
		owner = " -m connmark --mark " + tag(f.Group)
	}
	if f.ToSeveral {
		protocols, owner = []string{"udp"}, " "+toSeveral(f.To)
	}
	var matches []string
	for _, protocol := range protocols {
		for _, from := range portMatches("--sports", f.FromPorts) {
			for _, to := range portMatches("--dports", f.ToPorts) {
				matches = append(matches, fmt.Sprintf("-s %v -d %v -p %s%s%s%s", network(f.From), network(f.To), protocol, from, to, owner))
			}
		}
	}
	return matches
}

func network(address netip.Addr) netip.Prefix {
	if address.IsUnspecified() {
		return netip.PrefixFrom(address, 0)
	}
	return netip.PrefixFrom(address, address.BitLen())
}

func portMatches(option string, ports []uint16) []string {
	if len(ports) == 0 {
		return []string{""}
	}
	var matches []string
	for some := range slices.Chunk(ports, maxPorts) {
		texts := each.Map(some, func(port uint16) string { return strconv.Itoa(int(port)) })
		matches = append(matches, " -m multiport "+option+" "+strings.Join(texts, ","))
	}
	return matches
}
