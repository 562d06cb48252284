package transport_test

import (
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"chaosctl/server/internal/replication"
	"chaosctl/test/support/needs"
)

// TestStalledConnectionIsReplaced loses all packets of the open connections, while new ones work. That is how the end of a
// partition looks until the kernel repeats a packet.
func TestStalledConnectionIsReplaced(t *testing.T) {
	t.Parallel()
	needs.Root(t) // some kernels let only root filter a TCP socket
	nodes := newNodes(t, 2, 2)
	for _, n := range nodes {
		n.options.Timeout, n.options.Tuning = 20*time.Second, replication.DefaultTuning()
		n.options.Tuning.Silence = time.Hour // no node gives up the connection
	}
	streams := recordStreams(nodes[1].server.Config)
	startAll(t, nodes)
	for _, title := range []string{"before", "after one stall", "after two stalls"} {
		if d := nodes[0].create(title, "x"); d.Status != replication.Acknowledged {
			t.Fatalf("create %q: %+v", title, d)
		}
		all := streams()
		dropPackets(t, all[len(all)-1])
	}
	waitForSameContents(t, 3, nodes...)
}

// recordStreams returns a function that lists the streams that a server has accepted so far.
func recordStreams(server *http.Server) func() []*net.TCPConn {
	var mu sync.Mutex
	var streams []*net.TCPConn
	server.ConnState = func(c net.Conn, state http.ConnState) {
		mu.Lock()
		defer mu.Unlock()
		if state == http.StateHijacked {
			streams = append(streams, c.(*net.TCPConn))
		}
	}
	return func() []*net.TCPConn {
		mu.Lock()
		defer mu.Unlock()
		return streams
	}
}

// dropPackets makes the kernel discard every packet that arrives on a connection.
func dropPackets(t *testing.T, c *net.TCPConn) {
	t.Helper()
	raw, err := c.SyscallConn()
	if err != nil {
		t.Fatal(err)
	}
	acceptNothing := unix.SockFprog{Len: 1, Filter: &unix.SockFilter{Code: unix.BPF_RET | unix.BPF_K}}
	if err := raw.Control(func(fd uintptr) {
		if err := unix.SetsockoptSockFprog(int(fd), unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &acceptNothing); err != nil {
			t.Error(err)
		}
	}); err != nil {
		t.Fatal(err)
	}
}
