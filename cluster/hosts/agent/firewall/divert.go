package firewall

import (
	"fmt"
	"net/netip"
)

// Diversion selects the packets between a port of a node and the sockets of this host. An unspecified address selects the broadcasts and
// multicasts that arrive at a UDP port.
type Diversion struct {
	Address netip.AddrPort
	UDP     bool // only datagrams to the port are selected, because those between two such ports would be selected twice
}

// Everything selects all packets that enter or leave a network namespace. It is only for that of a container.
func Everything(ipv6 bool) Diversion {
	if ipv6 {
		return Diversion{Address: netip.AddrPortFrom(netip.IPv6Unspecified(), 0)}
	}
	return Diversion{Address: netip.AddrPortFrom(netip.IPv4Unspecified(), 0)}
}

// Diverting returns the rules that send the packets of one direction to a queue.
func Diverting(all []Diversion, outgoing bool, queue string) (rules []string) {
	for _, d := range all {
		var match string
		switch address, port := d.Address.Addr(), d.Address.Port(); {
		case d == Everything(address.Is6()) && outgoing:
			match = "! -o lo"
		case d == Everything(address.Is6()):
			match = "! -i lo"
		case d.UDP && address.IsUnspecified() == outgoing:
			continue
		case d.UDP && address.IsUnspecified():
			match = fmt.Sprintf("-p udp --dport %d %s", port, toSeveral(address))
		case d.UDP:
			match = fmt.Sprintf("-d %v -p udp --dport %d", address, port)
		case outgoing:
			match = fmt.Sprintf("-d %v -p tcp --dport %d", address, port)
		default:
			match = fmt.Sprintf("-s %v -p tcp --sport %d", address, port)
		}
		rules = append(rules, match+" -j NFQUEUE --queue-bypass --queue-num "+queue) // without the agent, packets pass
	}
	return rules
}

// toSeveral matches the broadcasts and multicasts of an address's family.
func toSeveral(like netip.Addr) string {
	if like.Is6() {
		return "-m addrtype --dst-type MULTICAST"
	}
	return "-m addrtype --dst-type BROADCAST,MULTICAST"
}
