//go:build realclients

package realclients_test

import (
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-cmp/cmp"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
)

func failEverySecond(p *proxy.Proxy, request string) {
	p.Apply(proxy.Rule{Links: map[proxy.Link]bool{{}: true}, Request: request, Outcome: proxy.ServerError, Error: protocol.AnyError, Nth: 2})
}

func TestRefusedPublishIsNotStored(t *testing.T) {
	for kind, c := range map[string]struct{ request, python, node string }{
		protocol.AMQP:  {"basic.publish *", "NackError", "message nacked"},
		protocol.Kafka: {"Produce *", "NOT_ENOUGH_REPLICAS", "NOT_ENOUGH_REPLICAS"},
		protocol.NATS:  {"PUB orders*", "NoStreamResponseError", "503"},
	} {
		t.Run(kind, func(t *testing.T) {
			b := &broker{protocol: kind}
			b.start(t)
			for script, refusal := range map[string]string{"refusals.py": c.python, "refusals.js": c.node} {
				b.queues++
				b.output(t, "refusals.py", "create", b.server.port)
				var p proxy.Proxy
				failEverySecond(&p, c.request)
				b.relay(t, &p, func() {
					if got, want := b.output(t, script, "publish", b.proxyPort), "ok\n"+refusal+"\nok"; got != want {
						t.Errorf("%s printed %q, want %q", script, got, want)
					}
				})
				eventually(t, script, func() string { return cmp.Diff("2", b.output(t, "brokers.py", "count", b.server.port)) })
			}
		})
	}
}

// The failed calls carry more data than the window of the connection.
func TestUnavailableCallsLeaveTheirConnectionUsable(t *testing.T) {
	s := startServer(t, protocol.GRPC)
	for _, script := range []string{"refusals.py", "refusals.js"} {
		var p proxy.Proxy
		failEverySecond(&p, "*/Add")
		var connections atomic.Int32
		got := runRelayed(t, script+" call", func(conn *net.TCPConn) {
			connections.Add(1)
			p.Relay(conn, proxy.Link{}, s.dial)
		})
		if got != strings.Repeat("0\n14\n", 100) || connections.Load() != 1 {
			t.Errorf("%s printed %q, with %d connections", script, got, connections.Load())
		}
	}
}
