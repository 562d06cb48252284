package firewall

import (
	"fmt"
	"net/netip"
)

// Diversion selects the packets between a port of a node and the sockets of this host.
type Diversion struct {
	Address netip.AddrPort
	UDP     bool // only datagrams to the port are selected, because those between two such ports would be selected twice
}

// Lines returns the rules of iptables for the chains of outgoing and of incoming packets. The latter may be empty.
func (d Diversion) Lines(queue string) (outgoing, incoming string) {
	address, port, target := d.Address.Addr(), d.Address.Port(), "-j NFQUEUE --queue-bypass --queue-num "+queue // without the agent, packets pass
	if d.UDP {
		return fmt.Sprintf("-d %v -p udp --dport %d %s", address, port, target), ""
	}
	return fmt.Sprintf("-d %v -p tcp --dport %d %s", address, port, target), fmt.Sprintf("-s %v -p tcp --sport %d %s", address, port, target)
}

// NewDivertingChain returns the chain for Divert. The session has eight hexadecimal digits.
func NewDivertingChain(session string, number int, ipv6 bool) Chain {
	return Chain{Name: fmt.Sprintf("CHAOSCTL-%s-%d", session, number), Table: "mangle", IPv6: ipv6}
}

// Divert sends packets to a queue. That comes after the host's rules, because a queued packet skips the rest of its table.
func (f Firewall) Divert(c Chain, all []Diversion, queue uint16) error {
	var lines []string
	for _, d := range directions() {
		name := c.Name + d.suffix
		lines = append(lines, "-N "+name, "-A "+d.hook+" -j "+name)
		for _, one := range all {
			rule, incoming := one.Lines(fmt.Sprint(queue))
			if !d.outgoing {
				rule = incoming
			}
			if rule != "" {
				lines = append(lines, "-A "+name+" "+rule)
			}
		}
	}
	return f.commit(c, lines)
}
