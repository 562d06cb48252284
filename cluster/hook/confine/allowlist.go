package confine

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"chaosctl/internal/stdlib/each"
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
	entries []string
	lookup  func(name string) []netip.Addr

	mu       sync.Mutex              // guards resolved
	resolved map[string][]netip.Addr // all addresses that a name has had so far
}

func newAllowlist(reach Reach) *allowlist {
	a := &allowlist{entries: reach.Allowed, lookup: lookupHere, resolved: map[string][]netip.Addr{}}
	if reach.Outside != nil {
		a.lookup = reach.Outside.Lookup
	}
	return a
}

func lookupHere(name string) []netip.Addr {
	const lookupTimeout = 5 * time.Second
	ctx, cancel := context.WithTimeout(context.Background(), lookupTimeout)
	defer cancel()
	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", name) // the result names the address that stays refused
	return found
}

func (a *allowlist) has(p peer) bool {
	if !p.internet.IsValid() {
		return slices.Contains(a.entries, p.String())
	}
	return slices.ContainsFunc(a.entries, func(entry string) bool {
		host, port, ok := splitAddress(entry)
		return ok && port == p.internet.Port() && a.isHost(host, p.internet.Addr())
	})
}

// isHost looks a name up again for each new address, because that of a large service changes within minutes.
func (a *allowlist) isHost(host string, wanted netip.Addr) bool {
	a.mu.Lock()
	isKnown := slices.Contains(a.resolved[host], wanted)
	a.mu.Unlock()
	return host == anyHost || isKnown || slices.Contains(a.resolve(host), wanted)
}

// resolve returns the present addresses of a name.
func (a *allowlist) resolve(name string) []netip.Addr {
	found := each.Map(a.lookup(name), func(address netip.Addr) netip.Addr { return withoutWildcard(address.Unmap().WithZone("")) })
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, address := range found {
		a.resolved[name] = each.AppendNew(a.resolved[name], address)
	}
	return found
}

// needsLookups reports whether a command may have to ask DNS for an allowed server.
func (a *allowlist) needsLookups() bool {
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
