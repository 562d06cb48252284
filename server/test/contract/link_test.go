//go:build integration

package contract

import (
	"io"
	"net"
	"sync"
	"testing"
)

// link forwards connections to a port of this machine. While it is cut, it holds back the data, as a network does that
// drops packets.
type link struct {
	listener net.Listener
	target   string
	mu       sync.Mutex
	changed  *sync.Cond
	isCut    bool
	isClosed bool
}

func newLink(t *testing.T, port int) *link {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	l := &link{listener: listener, target: (&net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port}).String()}
	l.changed = sync.NewCond(&l.mu)
	t.Cleanup(l.close)
	go func() {
		for {
			source, err := listener.Accept()
			if err != nil {
				return
			}
			go l.connect(source)
		}
	}()
	return l
}

func (l *link) address() string { return l.listener.Addr().String() }

func (l *link) close() {
	l.listener.Close()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isClosed = true
	l.changed.Broadcast()
}

func (l *link) setCut(cut bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isCut = cut
	l.changed.Broadcast()
}

// waitUntilWhole returns false if the link was closed.
func (l *link) waitUntilWhole() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for l.isCut && !l.isClosed {
		l.changed.Wait()
	}
	return !l.isClosed
}

func (l *link) connect(source net.Conn) {
	defer source.Close()
	if !l.waitUntilWhole() {
		return
	}
	target, err := net.Dial("tcp", l.target)
	if err != nil {
		return
	}
	defer target.Close()
	var both sync.WaitGroup
	for _, pair := range [][2]net.Conn{{target, source}, {source, target}} {
		both.Go(func() {
			defer pair[0].Close()
			defer pair[1].Close()
			_, _ = io.Copy(linkWriter{l, pair[0]}, struct{ io.Reader }{pair[1]}) // until one side closes
		})
	}
	both.Wait()
}

type linkWriter struct {
	*link
	to net.Conn
}

func (w linkWriter) Write(data []byte) (int, error) {
	if !w.waitUntilWhole() {
		return 0, net.ErrClosed
	}
	return w.to.Write(data)
}
