//go:build realclients

package realclients_test

import (
	"context"
	"net"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"chaosctl/faults/proxy"
	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/wait"
	"chaosctl/metrics/history"
	"chaosctl/test/support/freeport"
)

// broker is a server whose clients each write one message to a new queue, receive it, and acknowledge it.
type broker struct {
	protocol              string
	write, subscribe, ack string // the names of these requests

	server    server
	upstream  server // as the proxy reaches it
	proxyPort int    // fixed, because Kafka tells its clients where to connect
	queues    int
}

func TestBrokers(t *testing.T) {
	for _, b := range []*broker{
		{protocol: protocol.AMQP, write: "basic.publish orders_*", subscribe: "basic.consume orders_*", ack: "basic.ack orders_*"},
		{protocol: protocol.Kafka, write: "Produce orders_*", subscribe: "JoinGroup", ack: "OffsetCommit orders_*"},
		{protocol: protocol.NATS, write: "PUB orders_*", subscribe: "SUB _INBOX.*", ack: "ACK orders_*"},
		{protocol: protocol.MongoDB, write: "insert orders_*", subscribe: "find orders_*", ack: "delete orders_*"},
	} {
		t.Run(b.protocol, func(t *testing.T) {
			b.start(t)
			for _, script := range []string{"brokers.py", "brokers.js"} {
				t.Run(script, func(t *testing.T) {
					b.compareResults(t, script)
					b.checkBacklog(t, script, b.write, proxy.RequestLost, 0)
					b.checkBacklog(t, script, b.write, proxy.ResponseLost, 1)
					b.checkBacklog(t, script, b.ack, proxy.RequestLost, 1)
					if b.protocol != protocol.AMQP { // it does not confirm an acknowledgement
						b.checkBacklog(t, script, b.ack, proxy.ResponseLost, 0)
					}
				})
			}
		})
	}
}

func (b *broker) start(t *testing.T) {
	t.Helper()
	b.proxyPort = freeport.New(t)
	secondPort := freeport.New(t)
	t.Setenv("PROXY_PORT", strconv.Itoa(b.proxyPort))
	t.Setenv("SECOND_PORT", strconv.Itoa(secondPort))
	t.Setenv("INTERNAL_PORT", strconv.Itoa(freeport.New(t)))
	b.server = startServer(t, b.protocol)
	b.upstream = b.server
	if b.protocol == protocol.Kafka {
		b.upstream.port = secondPort
	}
}

func (b *broker) command(ctx context.Context, script, action string, port int) *exec.Cmd {
	interpreter := map[string]string{".py": "python3", ".js": "node"}[filepath.Ext(script)]
	return exec.CommandContext(ctx, interpreter, "testdata/"+script, action, b.protocol, strconv.Itoa(port), "orders_"+strconv.Itoa(b.queues))
}

func (b *broker) output(t *testing.T, script, action string, port int) string {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	command := b.command(ctx, script, action, port)
	command.Stderr = t.Output()
	output, err := command.Output()
	if err != nil {
		t.Fatalf("%v: %v", command, err)
	}
	return strings.TrimSpace(string(output))
}

// relay passes the connections to proxyPort through a proxy, on the zero link, while a function runs.
func (b *broker) relay(t *testing.T, p *proxy.Proxy, run func()) {
	t.Helper()
	listener, err := net.ListenTCP("tcp", loopback(b.proxyPort))
	if err != nil {
		t.Fatal(err)
	}
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer p.Close()
	defer listener.Close()
	tasks.Go(func() {
		for {
			conn, err := listener.AcceptTCP()
			if err != nil {
				return
			}
			tasks.Go(func() { p.Relay(conn, proxy.Link{}, b.upstream.dial) })
		}
	})
	run()
}

func (b *broker) compareResults(t *testing.T, script string) {
	t.Helper()
	b.queues++
	direct := b.output(t, script, "use", b.server.port)
	b.queues++
	var p proxy.Proxy
	b.relay(t, &p, func() {
		if relayed := b.output(t, script, "use", b.proxyPort); relayed != direct || !strings.Contains(direct, "secret") {
			t.Errorf("got %.100q through the proxy, and %.100q without it", relayed, direct)
		}
	})
	counts := map[string]int{}
	for _, e := range p.Requests()[proxy.Link{}].Entries {
		t.Logf("%3d %s", e.Count, e.Name)
		counts[e.Name] = e.Count
		if e.Protocol != b.protocol || strings.Contains(e.Name, "secret") {
			t.Errorf("not decoded, or with a value: %+v", e)
		}
	}
	if counts[b.write] != 1 || counts[b.ack] != 1 || counts[b.subscribe] == 0 {
		t.Errorf("want one %q, one %q, and %q", b.write, b.ack, b.subscribe)
	}
}

// checkBacklog kills a client at the hit of a rule, and asks the server how many messages await their acknowledgement.
func (b *broker) checkBacklog(t *testing.T, script, request string, outcome proxy.Outcome, want int) {
	t.Helper()
	b.queues++
	var p proxy.Proxy
	rule := p.Apply(proxy.Rule{Links: map[proxy.Link]bool{{}: true}, Request: request, Outcome: outcome})
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	wait.AfterFunc(ctx, rule.FirstHit(), cancel)
	var output []byte
	b.relay(t, &p, func() { output, _ = b.command(ctx, script, "use", b.proxyPort).CombinedOutput() })
	title := request + ", " + string(outcome)
	isAsDescribed := func(h proxy.Hit) bool { return outcome == proxy.RequestLost || h.Response == history.ResponseOK }
	if hits := rule.Result().Hits; !slices.ContainsFunc(hits, isAsDescribed) {
		t.Fatalf("%s: the hits are %+v: %.1000s", title, hits, output)
	}
	eventually(t, title, func() string { return cmp.Diff(strconv.Itoa(want), b.output(t, "brokers.py", "count", b.server.port)) })
}
