// Package dnsanswer answers a query of DNS with the addresses that a function returns.
package dnsanswer

import (
	"net/netip"
	"strings"

	"golang.org/x/net/dns/dnsmessage"
)

// maxAnswers fit into 512 bytes.
const maxAnswers = 12

// Add adds the addresses of IPv4 for the first question of a message. It reports whether the name has any address.
func Add(m *dnsmessage.Message, resolve func(name string) []netip.Addr) bool {
	q := m.Questions[0]
	addresses := resolve(strings.TrimSuffix(q.Name.String(), "."))
	for _, address := range addresses {
		if q.Type == dnsmessage.TypeA && address.Is4() && len(m.Answers) < maxAnswers {
			header := dnsmessage.ResourceHeader{Name: q.Name, Class: dnsmessage.ClassINET}
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: header, Body: &dnsmessage.AResource{A: address.As4()}})
		}
	}
	return len(addresses) > 0
}
