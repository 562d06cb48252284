//go:build integration

package sandbox_test

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"chaosctl/cluster/sandbox"
)

const (
	nodePort       = "19077"
	dialTimeout    = 800 * time.Millisecond // less than TCP waits before it repeats a lost SYN
	receiveTimeout = 60 * time.Millisecond  // a datagram between two nodes takes microseconds
)

// runNode serves one command per connection: "dial ADDRESS" connects to another node, "ask ADDRESS" also gets an answer
// from it, "hello" does nothing, "send ADDRESS TEXT" sends a datagram, and "receive TEXT" waits for one. The answer is "ok" or an error.
func runNode() int {
	listener, err := net.Listen("tcp", ":"+nodePort)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	datagrams, err := net.ListenPacket("udp", ":"+nodePort)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	n := &testNode{datagrams: datagrams, received: make(map[string]bool)}
	go n.receiveAll()
	for {
		conn, err := listener.Accept()
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			return 1
		}
		go n.serve(conn)
	}
}

type testNode struct {
	datagrams net.PacketConn
	mu        sync.Mutex // guards received
	received  map[string]bool
}

func (n *testNode) receiveAll() {
	buffer := make([]byte, 1024)
	for {
		size, _, err := n.datagrams.ReadFrom(buffer)
		if err != nil {
			return
		}
		n.mu.Lock()
		n.received[string(buffer[:size])] = true
		n.mu.Unlock()
	}
}

func (n *testNode) serve(conn net.Conn) {
	defer conn.Close()
	command, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		return // the client only tried to connect
	}
	fmt.Fprintln(conn, n.run(strings.Fields(command)))
}

func (n *testNode) run(command []string) string {
	switch command[0] {
	case "dial":
		peer, err := net.DialTimeout("tcp", command[1], dialTimeout)
		if err != nil {
			return err.Error()
		}
		peer.Close()
	case "ask":
		if err := ask(command[1]); err != nil {
			return err.Error()
		}
	case "send":
		to, err := net.ResolveUDPAddr("udp", command[1])
		if err != nil {
			return err.Error()
		}
		if _, err := n.datagrams.WriteTo([]byte(command[2]), to); err != nil {
			return err.Error()
		}
	case "receive":
		for deadline := time.Now().Add(receiveTimeout); ; time.Sleep(time.Millisecond) {
			n.mu.Lock()
			received := n.received[command[1]]
			n.mu.Unlock()
			if received {
				break
			}
			if time.Now().After(deadline) {
				return "not received"
			}
		}
	}
	return "ok"
}

func ask(address string) error {
	peer, err := net.DialTimeout("tcp", address, dialTimeout)
	if err != nil {
		return err
	}
	defer peer.Close()
	if err := peer.SetDeadline(time.Now().Add(3 * time.Second)); err != nil {
		return err
	}
	fmt.Fprintln(peer, "hello")
	_, err = bufio.NewReader(peer).ReadString('\n')
	return err
}

// testNetwork is a network with a test node in each namespace.
type testNetwork struct {
	*sandbox.Network
	nodes []*exec.Cmd
	sent  int    // datagrams
	pings uint16 // series of them
}

// build creates a network and returns when its nodes listen.
func build(t *testing.T, nodes int) *testNetwork {
	t.Helper()
	started := time.Now()
	network, err := sandbox.Build(nodes)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("built a network of %d nodes in %v", nodes, time.Since(started))
	n := &testNetwork{Network: network}
	t.Cleanup(func() {
		n.stop()
		if err := network.Close(); err != nil {
			t.Error(err)
		}
	})
	started = time.Now()
	for i := range nodes {
		n.start(t, i, nil)
	}
	for i := range nodes {
		n.awaitNode(t, i)
	}
	t.Logf("started %d nodes in %v", nodes, time.Since(started))
	return n
}

func nodeCommand() *exec.Cmd {
	cmd := exec.Command("/proc/self/exe")
	cmd.Env = append(os.Environ(), nodeEnv+"=1")
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return cmd
}

func (n *testNetwork) start(tb testing.TB, node int, pidfd *int) *exec.Cmd {
	tb.Helper()
	cmd := nodeCommand()
	cmd.SysProcAttr.PidFD = pidfd
	if err := n.Start(tb.Context(), node, cmd); err != nil {
		tb.Fatal(err)
	}
	n.nodes = append(n.nodes, cmd)
	return cmd
}

// awaitNode waits until a node listens.
func (n *testNetwork) awaitNode(tb testing.TB, node int) {
	tb.Helper()
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		conn, err := net.DialTimeout("tcp", n.endpoint(node), time.Minute)
		if err == nil {
			conn.Close()
			return
		}
		if !errors.Is(err, unix.ECONNREFUSED) || time.Now().After(deadline) {
			tb.Fatalf("node %d does not listen: %v", node, err)
		}
	}
}

func (n *testNetwork) stop() {
	for _, cmd := range n.nodes {
		cmd.Process.Kill()
		cmd.Wait()
	}
	n.nodes = nil
}

func (n *testNetwork) endpoint(node int) string { return net.JoinHostPort(n.Address(node), nodePort) }

// run sends a command to a node, as a client in the hub, and returns the answer.
func (n *testNetwork) run(t *testing.T, node int, format string, args ...any) string {
	t.Helper()
	conn, err := net.DialTimeout("tcp", n.endpoint(node), time.Minute)
	if err != nil {
		t.Fatalf("a client cannot reach node %d: %v", node, err)
	}
	defer conn.Close()
	fmt.Fprintf(conn, format+"\n", args...)
	answer, err := bufio.NewReader(conn).ReadString('\n')
	if err != nil {
		t.Fatalf("node %d does not answer: %v", node, err)
	}
	return strings.TrimSpace(answer)
}

// attempts is the number of datagrams sent over a link before it counts as cut, because a busy
// machine loses some.
const attempts = 4

// wantCut checks that exactly these links carry no datagram.
func (n *testNetwork) wantCut(t *testing.T, when string, want ...link) {
	t.Helper()
	var cut []link
	for from := range n.nodes {
		for to := range n.nodes {
			if from != to && !n.carries(t, from, to) {
				cut = append(cut, link{From: from, To: to})
			}
		}
	}
	if diff := cmp.Diff(want, cut); diff != "" {
		t.Errorf("%s: links that carry no datagram (-want +got):\n%s", when, diff)
	}
}

func (n *testNetwork) carries(t *testing.T, from, to int) bool {
	t.Helper()
	for range attempts {
		n.sent++
		n.run(t, from, "send %s datagram-%d", n.endpoint(to), n.sent)
		if n.run(t, to, "receive datagram-%d", n.sent) == "ok" {
			return true
		}
	}
	return false
}

func cut(t *testing.T, n *testNetwork, links ...link) *sandbox.Impairment {
	t.Helper()
	started := time.Now()
	c, err := n.Cut(t.Context(), links)
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("cut %v in %v", links, time.Since(started))
	return c
}

func heal(t *testing.T, c *sandbox.Impairment) {
	t.Helper()
	started := time.Now()
	if err := c.Heal(context.WithoutCancel(t.Context())); err != nil {
		t.Fatal(err)
	}
	t.Logf("healed in %v", time.Since(started))
}

func dropped(t *testing.T, c *sandbox.Impairment) uint64 {
	t.Helper()
	packets, err := c.Packets(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	return packets
}
