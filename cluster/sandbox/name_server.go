package sandbox

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/vishvananda/netlink"
	"golang.org/x/net/dns/dnsmessage"

	"chaosctl/internal/network/dnsanswer"
)

const maxAnswers = 26 // fit into 512 bytes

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
	nodes         int
	stopListening func() error
	restore       func() error              // the files of the resolver
	users         int                       // guarded by Network.mu
	others        *atomic.Pointer[Resolver] // of the Network

	mu       sync.Mutex // guards the fields below, and the counters of failures
	aliases  [][]string // by node
	failures []*FailedLookups
}

// Resolver returns the addresses of a name.
type Resolver func(name string) []netip.Addr

// ResolveOthersWith lets the name server ask a function about the names that no node has.
func (n *Network) ResolveOthersWith(resolve Resolver) { n.otherNames.Store(&resolve) }

// ServeNames makes nodes and clients ask a name server for the names of the nodes, which otherwise are in /etc/hosts. Call it before the
// nodes start, because resolvers cache their configuration. It can be called several times; the last stop ends the server.
func (n *Network) ServeNames() (stop func() error, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		return nil, errClosed
	}
	if n.names == nil {
		if n.names, err = startNameServer(n.nodes, &n.otherNames); err != nil {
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

func startNameServer(nodes []*node, others *atomic.Pointer[Resolver]) (s *nameServer, err error) {
	if err := errors.Join(routeLoopbackAddresses(), changeResolverRoutes(nodes, (*netlink.Handle).RouteReplace)); err != nil {
		return nil, err
	}
	s = &nameServer{nodes: len(nodes), others: others}
	if s.stopListening, err = responder(s.respond).listen(); err != nil {
		return nil, err
	}
	if s.restore, err = resolveByDNS(resolverAddress()); err != nil {
		return nil, errors.Join(err, s.stopListening())
	}
	return s, nil
}

// stopNameServer does nothing if there is none; mu is held.
func (n *Network) stopNameServer() error {
	s := n.names
	if s == nil {
		return nil
	}
	n.names = nil
	return errors.Join(s.restore(), s.stopListening(), changeResolverRoutes(n.nodes, (*netlink.Handle).RouteDel))
}

// respond is a responder.
func (s *nameServer) respond(query []byte, from netip.Addr) []byte {
	var m dnsmessage.Message
	if err := m.Unpack(query); err != nil || m.Response || len(m.Questions) != 1 {
		return nil
	}
	if from.IsLoopback() { // a client
		from, _ = netip.AddrFromSlice(address(hubHost))
	}
	hasAnswer := s.answer(&m, from)
	if !hasAnswer {
		return nil
	}
	response, _ := m.Pack() // nil if it fails
	return response
}

// answer turns a query into its answer. It returns false if there is none. Records live for 0 seconds, so that only services that
// ignore this cache them.
func (s *nameServer) answer(m *dnsmessage.Message, from netip.Addr) bool {
	question := m.Questions[0]
	m.Header = dnsmessage.Header{ID: m.ID, Response: true, Authoritative: true, RecursionDesired: m.RecursionDesired, RecursionAvailable: true}
	m.Answers, m.Authorities, m.Additionals = nil, nil, nil
	failure, works := NoSuchName, false
	nodes := s.find(question.Name.String())
	if resolve := s.others.Load(); nodes == nil && resolve != nil {
		works = dnsanswer.Add(m, *resolve)
	}
	for _, node := range nodes {
		if failure = s.failure(Link{From: int(from.Unmap().As4()[3]) - 1, To: node}); failure != "" {
			continue
		}
		works = true
		if record := s.record(question, node); record != nil {
			m.Answers = append(m.Answers, dnsmessage.Resource{Header: dnsmessage.ResourceHeader{Name: question.Name, Class: dnsmessage.ClassINET}, Body: record})
		}
	}
	switch {
	case works:
		// As in Docker, clients that take the first address reach each replica.
		rand.Shuffle(len(m.Answers), func(i, j int) { m.Answers[i], m.Answers[j] = m.Answers[j], m.Answers[i] })
		m.Answers = m.Answers[:min(len(m.Answers), maxAnswers)]
	case failure == NoAnswer:
		return false
	case failure == NoSuchName:
		m.RCode = dnsmessage.RCodeNameError
	default:
		m.RCode = dnsmessage.RCodeServerFailure
	}
	return true
}

// ServeAliases is ServeNames with further names of each node. Several nodes may share one, and an alias such as node1 hides that name.
// The alias *.example.com stands for all names below that domain which no node has.
func (n *Network) ServeAliases(aliases [][]string) (stop func() error, err error) {
	if stop, err = n.ServeNames(); err != nil {
		return nil, err
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if s := n.names; s != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.aliases = aliases
	}
	return stop, nil
}

// find returns the nodes that a name in a question stands for.
func (s *nameServer) find(name string) (nodes []int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	matches := func(own string) bool { return strings.EqualFold(name, own+".") }
	isBelow := func(own string) bool {
		domain, isWildcard := strings.CutPrefix(own, "*.")
		return isWildcard && strings.HasSuffix(strings.ToLower(name), "."+domain+".")
	}
	for _, isOwn := range []func(string) bool{matches, isBelow} {
		for node, aliases := range s.aliases {
			if slices.ContainsFunc(aliases, isOwn) {
				nodes = append(nodes, node)
			}
		}
		if nodes != nil {
			return nodes
		}
	}
	for node := 0; node < s.nodes && nodes == nil; node++ {
		if ip := address(node + 1); matches(hostName(node)) || matches(fmt.Sprintf("%d.%d.%d.%d.in-addr.arpa", ip[3], ip[2], ip[1], ip[0])) {
			nodes = []int{node}
		}
	}
	return nodes
}

// record returns a node's record of the requested type, or nil. Its address resolves to its first alias.
func (s *nameServer) record(q dnsmessage.Question, node int) dnsmessage.ResourceBody {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch isReverse := strings.HasSuffix(strings.ToLower(q.Name.String()), ".in-addr.arpa."); {
	case !isReverse && q.Type == dnsmessage.TypeA:
		return &dnsmessage.AResource{A: [4]byte(address(node + 1))}
	case isReverse && q.Type == dnsmessage.TypePTR:
		own := hostName(node)
		if node < len(s.aliases) && len(s.aliases[node]) > 0 {
			own = s.aliases[node][0]
		}
		if name, err := dnsmessage.NewName(own + "."); err == nil {
			return &dnsmessage.PTRResource{PTR: name}
		}
	}
	return nil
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
