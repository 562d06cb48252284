package sandbox

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"golang.org/x/net/dns/dnsmessage"
)

const (
	dnsPort      = 53
	maxQuerySize = 4096
)

// LookupFailure is the way in which the name server fails.
type LookupFailure string

// The failures of the name server.
const (
	ServerFailure LookupFailure = "servfail"
	NoSuchName    LookupFailure = "nxdomain"
	NoAnswer      LookupFailure = "timeout"
)

// nameServer answers the DNS queries of nodes and clients for the names of the nodes. It knows the asking node by its address.
type nameServer struct {
	nodes   int
	conn    *net.UDPConn
	serving sync.WaitGroup
	restore func() error // the files of the resolver
	users   int          // guarded by Network.mu

	mu       sync.Mutex // guards the field below, and the counters of its elements
	failures []*FailedLookups
}

// ServeNames makes nodes and clients ask a name server for the names of the nodes, which otherwise are in /etc/hosts. Call it before the
// nodes start, because resolvers cache their configuration. It can be called several times; the last stop ends the server.
func (n *Network) ServeNames() (stop func() error, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil, errClosed
	}
	if n.names == nil {
		if n.names, err = startNameServer(len(n.nodes)); err != nil {
			return nil, fmt.Errorf("start a name server: %w", err)
		}
	}
	n.names.users++
	return sync.OnceValue(func() error {
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.names == nil {
			return nil
		}
		if n.names.users--; n.names.users > 0 {
			return nil
		}
		return n.stopNameServer()
	}), nil
}

func startNameServer(nodes int) (*nameServer, error) {
	conn, err := net.ListenUDP("udp4", &net.UDPAddr{IP: address(hubHost), Port: dnsPort})
	if err != nil {
		return nil, err
	}
	s := &nameServer{nodes: nodes, conn: conn}
	if s.restore, err = resolveByDNS(address(hubHost)); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	s.serving.Go(s.serve)
	return s, nil
}

// stopNameServer does nothing if there is none; mu is held.
func (n *Network) stopNameServer() error {
	s := n.names
	if s == nil {
		return nil
	}
	n.names = nil
	defer s.serving.Wait()
	return errors.Join(s.restore(), s.conn.Close())
}

func (s *nameServer) serve() {
	buffer := make([]byte, maxQuerySize)
	for {
		size, from, err := s.conn.ReadFromUDPAddrPort(buffer)
		if errors.Is(err, net.ErrClosed) {
			return
		}
		var m dnsmessage.Message
		if err != nil || m.Unpack(buffer[:size]) != nil || m.Response || len(m.Questions) != 1 || !s.answer(&m, from.Addr()) {
			continue
		}
		if answer, err := m.Pack(); err == nil {
			_, _ = s.conn.WriteToUDPAddrPort(answer, from) // the resolver asks again
		}
	}
}

// answer turns a query into its answer. It returns false if there is none. Records live for 0 seconds, so that only services that
// ignore this cache them.
func (s *nameServer) answer(m *dnsmessage.Message, from netip.Addr) bool {
	question := m.Questions[0]
	m.Header = dnsmessage.Header{ID: m.ID, Response: true, Authoritative: true, RecursionDesired: m.RecursionDesired, RecursionAvailable: true}
	m.Answers, m.Authorities, m.Additionals = nil, nil, nil
	node, record := s.find(question)
	failure := NoSuchName
	if node >= 0 {
		failure = s.failure(Link{From: int(from.Unmap().As4()[3]) - 1, To: node})
	}
	switch {
	case failure == NoAnswer:
		return false
	case failure == NoSuchName:
		m.RCode = dnsmessage.RCodeNameError
	case failure != "":
		m.RCode = dnsmessage.RCodeServerFailure
	case record != nil:
		m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET}, Body: record}}
	}
	return true
}

// find returns the node that a question is about, or -1, and its record of the requested type, or nil.
func (s *nameServer) find(q dnsmessage.Question) (node int, record dnsmessage.ResourceBody) {
	name := strings.ToLower(q.Name.String())
	for node := range s.nodes {
		ip, forward := address(node+1), hostName(node)+"."
		reverse := fmt.Sprintf("%d.%d.%d.%d.in-addr.arpa.", ip[3], ip[2], ip[1], ip[0])
		switch {
		case name == forward && q.Type == dnsmessage.TypeA:
			return node, &dnsmessage.AResource{A: [4]byte(ip)}
		case name == reverse && q.Type == dnsmessage.TypePTR:
			return node, &dnsmessage.PTRResource{PTR: dnsmessage.MustNewName(forward)}
		case name == forward || name == reverse:
			return node, nil
		}
	}
	return -1, nil
}

// failure counts and returns the failure of a lookup, or "" if it works.
func (s *nameServer) failure(l Link) LookupFailure {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range s.failures {
		if slices.Contains(f.links, l) {
			f.queries++
			return f.failure
		}
	}
	return ""
}

// FailedLookups is a set of lookups that the name server fails.
type FailedLookups struct {
	server  *nameServer
	links   []Link
	failure LookupFailure
	queries uint64
}

// FailLookups fails the queries of the node From of each link for the name or the address of the node To. It needs ServeNames.
func (n *Network) FailLookups(links []Link, failure LookupFailure) (*FailedLookups, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	links, err := normalizeLinks(links, len(n.nodes))
	switch {
	case err != nil:
		return nil, fmt.Errorf("fail lookups: %w", err)
	case n.names == nil:
		return nil, errors.New("fail lookups: no name server was started before the nodes")
	case !slices.Contains([]LookupFailure{ServerFailure, NoSuchName, NoAnswer}, failure):
		return nil, fmt.Errorf("fail lookups: unknown failure %q", failure)
	}
	f := &FailedLookups{server: n.names, links: links, failure: failure}
	n.names.mu.Lock()
	defer n.names.mu.Unlock()
	n.names.failures = append(n.names.failures, f)
	return f, nil
}

// Packets returns the number of queries that have failed.
func (f *FailedLookups) Packets(context.Context) (uint64, error) {
	f.server.mu.Lock()
	defer f.server.mu.Unlock()
	return f.queries, nil
}

// Heal lets the lookups work again. It can be called again.
func (f *FailedLookups) Heal(context.Context) error {
	f.server.mu.Lock()
	defer f.server.mu.Unlock()
	f.server.failures = slices.DeleteFunc(f.server.failures, func(other *FailedLookups) bool { return other == f })
	return nil
}
