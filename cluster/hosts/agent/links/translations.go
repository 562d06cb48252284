package links

import (
	"maps"
	"net"
	"net/netip"

	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"
)

// Translations returns the destinations that the NAT rules of this host have recently replaced, with their replacements. It leaves out
// those with several, which belong to a load balancer for clients.
func Translations() map[Endpoint]netip.AddrPort {
	found, balanced := map[Endpoint]netip.AddrPort{}, map[Endpoint]bool{}
	flows, _ := netlink.ConntrackTableList(netlink.ConntrackTable, unix.AF_UNSPEC) // NAT needs connection tracking
	join := func(ip net.IP, port uint16) netip.AddrPort {
		address, _ := netip.AddrFromSlice(ip)
		return netip.AddrPortFrom(address.Unmap(), port)
	}
	for _, f := range flows {
		dialed := Endpoint{join(f.Forward.DstIP, f.Forward.DstPort), f.Forward.Protocol == unix.IPPROTO_UDP}
		if reached := join(f.Reverse.SrcIP, f.Reverse.SrcPort); reached != dialed.Address && reached.Port() != 0 {
			balanced[dialed] = balanced[dialed] || found[dialed].IsValid() && found[dialed] != reached
			found[dialed] = reached
		}
	}
	maps.DeleteFunc(found, func(e Endpoint, _ netip.AddrPort) bool { return balanced[e] })
	return found
}
