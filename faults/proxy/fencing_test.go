package proxy_test

import (
	"net"
	"sync/atomic"
	"testing"
	"time"

	"chaosctl/faults/proxy"
)

// TestReorderAgainstFencing has a server that closes the earlier connection of a client when it gets a new one.
func TestReorderAgainstFencing(t *testing.T) {
	for name, reconnects := range map[string]bool{"the client connects again": true, "nothing overtakes": false} {
		t.Run(name, func(t *testing.T) {
			var newest atomic.Pointer[net.TCPConn]
			server := &streamServer{}
			p, dial := relay(t, listen(t, func(conn *net.TCPConn) {
				if earlier := newest.Swap(conn); earlier != nil {
					earlier.Close()
				}
				server.serve(conn)
			}))
			c := connect(t, dial)
			wantAnswer(t, c, "first")
			time.Sleep(110 * time.Millisecond) // a new stream is not reset
			f := inject(t, p, proxy.Reorder, 0)
			if answer, err := ask(c, "late"); err == nil {
				t.Errorf("got the answer %q", answer)
			}
			if reconnects {
				wantAnswer(t, connect(t, dial), "next")
			}
			for deadline := time.Now().Add(time.Minute); reconnects && !f.HadEffect() && time.Now().Before(deadline); {
				time.Sleep(time.Millisecond)
			}
			if heal(t, f); f.HadEffect() != reconnects {
				t.Errorf("the facts are %v, want an effect: %v", f.Facts(), reconnects)
			}
		})
	}
}
