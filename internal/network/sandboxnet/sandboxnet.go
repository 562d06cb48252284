// Package sandboxnet has the addresses of a sandbox, also for code that creates none.
package sandboxnet

import "net"

// ClientHost is the host number of the clients. Node n has the number n+1.
const ClientHost = 254

// Address returns the address of a host in 198.18.0.0/24, which is reserved for benchmarks (RFC 2544).
func Address(host int) net.IP { return net.IPv4(198, 18, 0, byte(host)).To4() }

// Contains reports whether an address is that of a host of a sandbox.
func Contains(ip net.IP) bool {
	v4 := ip.To4()
	return v4 != nil && v4.Equal(Address(int(v4[3])))
}
