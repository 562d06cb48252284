package crashcommand

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/internal/sys/proxy"
	"chaosctl/internal/sys/sqlstate"
	"chaosctl/internal/sys/wait"
	"chaosctl/internal/tools/up"
)

// commandNode stands for the command in the links of the proxy.
const commandNode = -1

// gateway is the confine.Gateway to the nodes of a cluster.
type gateway struct {
	cluster up.Saved
	current atomic.Pointer[passage]
}

// passage carries the connections of one run.
type passage struct {
	proxy       proxy.Proxy
	connections sync.WaitGroup
	wasUsed     atomic.Bool
}

// open precedes each run. The observer may be nil.
func (g *gateway) open(observer proxy.Observer) *passage {
	p := &passage{proxy: proxy.Proxy{Observer: observer}}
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
func (g *gateway) Route(address netip.AddrPort, path string) func(*net.TCPConn) {
	node, isFound := g.nodeAt(address)
	if path != "" {
		node, isFound = g.nodeAtSocket(filepath.Base(path))
	}
	if !isFound {
		return nil
	}
	p := g.current.Load()
	dial := func(ctx context.Context) (*net.TCPConn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", g.cluster.Addresses[node])
		tcp, _ := conn.(*net.TCPConn)
		return tcp, err
	}
	return func(client *net.TCPConn) {
		p.wasUsed.Store(true)
		p.connections.Go(func() { p.proxy.Relay(client, proxy.Link{From: commandNode, To: node}, dial) })
	}
}

func (g *gateway) nodeAt(address netip.AddrPort) (node int, isFound bool) {
	if node := slices.Index(g.cluster.Addresses, address.String()); node >= 0 {
		return node, true
	}
	if host := address.Addr(); !host.IsLoopback() && !host.IsUnspecified() {
		return 0, false
	}
	return g.nodeAtPort(int(address.Port()))
}

// nodeAtPort also knows the default port of an engine, because a description may publish another one.
func (g *gateway) nodeAtPort(port int) (node int, isFound bool) {
	if node, isFound := g.cluster.Localhost[port]; isFound {
		return node, true
	}
	return g.onlyServer(map[int]sqlstate.Engine{5432: sqlstate.PostgreSQL, 3306: sqlstate.MySQL}[port])
}

// nodeAtSocket goes by the usual names, in any folder.
func (g *gateway) nodeAtSocket(name string) (node int, isFound bool) {
	var port int
	if _, err := fmt.Sscanf(name, ".s.PGSQL.%d", &port); err == nil {
		return g.nodeAtPort(port)
	}
	if stem, isSocket := strings.CutSuffix(name, ".sock"); isSocket && slices.Contains([]string{"mysql", "mysqld", "mariadb", "mariadbd"}, stem) {
		return g.onlyServer(sqlstate.MySQL)
	}
	return 0, false
}

func (g *gateway) onlyServer(engine sqlstate.Engine) (node int, isFound bool) {
	servers := slices.DeleteFunc(slices.Clone(g.cluster.Servers), func(s sqlstate.Server) bool { return s.Engine != engine })
	if len(servers) != 1 {
		return 0, false
	}
	return servers[0].Node, true
}

// links returns those to the databases.
func (g *gateway) links() map[proxy.Link]bool {
	links := map[proxy.Link]bool{}
	for _, s := range g.cluster.Servers {
		links[proxy.Link{From: commandNode, To: s.Node}] = true
	}
	return links
}
