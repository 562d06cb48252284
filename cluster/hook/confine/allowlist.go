package confine

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

const anyHost = "*"

// IsAddress reports whether a text names a server without a file: HOST:PORT, *:PORT, or @NAME for an abstract socket.
func IsAddress(text string) bool {
	_, _, hasPort := splitAddress(text)
	return hasPort || len(text) > 1 && text[0] == '@'
}

func splitAddress(text string) (host string, port uint16, ok bool) {
	host, digits, _ := net.SplitHostPort(text) // digits is empty after an error
	number, err := strconv.ParseUint(digits, 10, 16)
	return host, uint16(number), err == nil && number > 0 && host != "" && !strings.ContainsAny(host, "/@ ")
}

// allowlist has the servers that the user has named.
type allowlist struct {
	entries  []string
	resolved map[string][]netip.Addr // all addresses that a name has had so far
}

func (a allowlist) has(p peer) bool {
	if !p.internet.IsValid() {
		return slices.Contains(a.entries, p.String())
	}
	return slices.ContainsFunc(a.entries, func(entry string) bool {
		host, port, ok := splitAddress(entry)
		return ok && port == p.internet.Port() && a.isHost(host, p.internet.Addr())
	})
}

// isHost looks a name up again for each new address, because that of a large service changes within minutes.
func (a allowlist) isHost(host string, wanted netip.Addr) bool {
	if host == anyHost || slices.Contains(a.resolved[host], wanted) {
		return true
	}
	const lookupTimeout = 5 * time.Second
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // the result names the address that stays refused
	for _, address := range found {
		if address = withoutWildcard(address.Unmap().WithZone("")); !slices.Contains(a.resolved[host], address) {
			a.resolved[host] = append(a.resolved[host], address)
		}
	}
	return slices.Contains(a.resolved[host], wanted)
}

// needsLookups reports whether a command may have to ask DNS for an allowed server.
func (a allowlist) needsLookups() bool {
	return slices.ContainsFunc(a.entries, func(entry string) bool {
		host, _, ok := splitAddress(entry)
		_, err := netip.ParseAddr(host)
		return ok && err != nil && host != "localhost"
	})
}

// withoutWildcard returns the address that a connection to 0.0.0.0 or :: reaches.
func withoutWildcard(address netip.Addr) netip.Addr {
	switch address {
	case netip.IPv4Unspecified():
		return loopback()
	case netip.IPv6Unspecified():
		return netip.IPv6Loopback()
	}
	return address
}

func loopback() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 0, 1}) }
