package main

import (
	"context"
	"net"
	"os"
	"slices"
	"strings"

	"chaosctl/test/suites/containers/plan"
)

const unknownName = "unknown"

func resolveNames(s plan.Service, peers []Peer) plan.Report {
	docker := &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, "127.0.0.11:53")
	}}
	hostname, _ := os.Hostname()
	facts := plan.Report{"lookup of the host name": lookup(net.DefaultResolver, hostname, peers)}
	for _, name := range s.ExtraHosts {
		facts["lookup of "+name] = lookup(net.DefaultResolver, name, peers)
	}
	for _, peer := range peers {
		for _, name := range peer.Names {
			facts["lookup of "+name] = lookup(net.DefaultResolver, name, peers)
		}
		if peer.Service == s.Name { // /etc/hosts would answer
			continue
		}
		facts["lookup at 127.0.0.11 of "+peer.Service] = lookup(docker, peer.Service, peers)
		names, _ := net.DefaultResolver.LookupAddr(context.Background(), peer.Address) // no name is a result too
		facts["reverse lookup of "+peer.Service] = strings.Join(names, " ")
	}
	return facts
}

// lookup returns the addresses of a name. It replaces those of peers by their services, because each engine chooses its own.
func lookup(resolver *net.Resolver, name string, peers []Peer) string {
	addresses, err := resolver.LookupIP(context.Background(), "ip4", name)
	if err != nil {
		return unknownName
	}
	var found []string
	for _, address := range addresses {
		text := address.String()
		if i := slices.IndexFunc(peers, func(p Peer) bool { return p.Address == text }); i >= 0 {
			text = peers[i].Service
		}
		found = append(found, text)
	}
	slices.Sort(found)
	return strings.Join(slices.Compact(found), " ")
}

func ownAddress() string {
	addresses, _ := net.InterfaceAddrs() // the observer reports a service that it cannot reach
	for _, address := range addresses {
		if network, ok := address.(*net.IPNet); ok && network.IP.To4() != nil && !network.IP.IsLoopback() {
			return network.IP.String()
		}
	}
	return ""
}

func tryLowPort() string {
	listener, err := net.ListenTCP("tcp4", &net.TCPAddr{Port: 80})
	if err == nil {
		err = listener.Close()
	}
	return outcome(err)
}
