package crashcommand

import (
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/cluster/hook/confine"
	"chaosctl/cluster/sqlstate"
	"chaosctl/faults/proxy"
	"chaosctl/internal/network/keyring"
	"chaosctl/internal/stdlib/each"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/runner/tools/up"
)

// commandNode stands for the command in the links of the proxy.
const commandNode = -1

// gateway is the confine.Gateway to the nodes of a cluster.
type gateway struct {
	cluster up.Saved
	keyring *keyring.Keyring
	current atomic.Pointer[passage]
}

func newGateway(cluster up.Saved) (*gateway, error) {
	keys, err := keyring.New(nil)
	if err != nil {
		return nil, err
	}
	keys.Begin(func(_, to int) keyring.Mode {
		if cluster.KeyPlaces[to] == nil {
			return keyring.Never
		}
		return keyring.IfSafe
	}, cluster.KeyPlaces)
	g := &gateway{cluster: cluster, keyring: keys}
	g.open(nil)
	return g, nil
}

// passage carries the connections of one run.
type passage struct {
	proxy       proxy.Proxy
	connections sync.WaitGroup
	wasUsed     atomic.Bool
}

// open precedes each run. The observer may be nil.
func (g *gateway) open(observer proxy.Observer) *passage {
	p := &passage{proxy: proxy.Proxy{Observer: observer, Keyring: g.keyring}}
	g.current.Store(p)
	return p
}

// close follows the end of all processes. It first lets their last requests arrive, as the kernel would.
func (p *passage) close(ctx context.Context) {
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		p.connections.Wait()
	}()
	ctx, cancel := context.WithTimeout(ctx, sessionPatience)
	defer cancel()
	wait.For(ctx, ended)
	p.proxy.Close()
}

// sessionPatience is how long a server may take to end the sessions of a command that has ended.
const sessionPatience = 5 * time.Second

// Route implements confine.Gateway.
func (g *gateway) Route(to confine.Destination) (serve func(*net.TCPConn), isKnown bool) {
	route, _ := g.cluster.Routes.Find(to)
	if node := slices.Index(g.cluster.Addresses, to.Address.String()); node >= 0 {
		route = up.Route{Node: node, Address: g.cluster.Addresses[node]}
	}
	if route.Address == "" {
		return nil, false
	}
	p := g.current.Load()
	dial := func(ctx context.Context) (*net.TCPConn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", route.Address)
		tcp, _ := conn.(*net.TCPConn)
		return tcp, err
	}
	return func(client *net.TCPConn) {
		p.wasUsed.Store(true)
		p.connections.Go(func() { p.proxy.Relay(client, proxy.Link{From: commandNode, To: route.Node}, dial) })
	}, true
}

// links returns those to all nodes, because a pooler such as PgBouncer may stand before a database.
func (g *gateway) links() map[proxy.Link]bool {
	links := map[proxy.Link]bool{}
	for node := range g.cluster.Addresses {
		links[proxy.Link{From: commandNode, To: node}] = true
	}
	return links
}

// databases returns the nodes whose data is compared.
func (g *gateway) databases() []int {
	return each.Map(g.cluster.Servers, func(s sqlstate.Server) int { return s.Node })
}
