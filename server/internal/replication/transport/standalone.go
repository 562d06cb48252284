package transport

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	"chaosctl/server/internal/replication"
)

// maxClientMessage limits a message to a standalone server, and the changes that wait there to be merged.
const maxClientMessage = 64 << 20

// Standalone configures the routes between nodes for a server without a Driver: see replication.MergeStandalone.
type Standalone struct {
	Store   replication.Store
	Cluster string
	// Authorize returns why the sender of a request may not send changes. It is called again for each message, so a revoked
	// key also ends open streams.
	Authorize func(*http.Request) error
	Logger    *slog.Logger
}

// Handler serves streams until ctx ends. A request lasts as long as its stream.
func (s Standalone) Handler(ctx context.Context) http.Handler {
	epoch := rand.Uint64()
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+streamPath, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Upgrade", protocolName)
		if r.Header.Get("Upgrade") != protocolName {
			http.Error(w, "this route is for nodes", http.StatusUpgradeRequired)
			return
		}
		if r.Header.Get(directionHeader) != toPeer {
			http.Error(w, "it has neither --quorum-peers nor a --cluster-secret-file", http.StatusForbidden)
			return
		}
		if err := s.Authorize(r); err != nil {
			http.Error(w, "it has no --quorum-peers, and "+err.Error(), http.StatusUnauthorized)
			return
		}
		raw, buffered, err := http.NewResponseController(w).Hijack()
		if err != nil {
			return
		}
		defer raw.Close()
		defer context.AfterFunc(ctx, func() { raw.Close() })()
		if switchProtocols(raw, http.Header{}) == nil {
			stream := standaloneStream{Standalone: s, conn: newConn(raw, buffered.Reader), request: r}
			s.Logger.Debug("replication: the stream of "+r.RemoteAddr+" ended", "error", stream.serve(epoch))
		}
	})
	return mux
}

// standaloneStream is a connection on which a node sends its changes to a standalone server.
type standaloneStream struct {
	Standalone
	conn    *conn
	request *http.Request

	keptAlive time.Time // when the reader last sent a keepalive

	mu      sync.Mutex // guards encoder and the order of messages
	encoder encoder
}

// standaloneSilence is how long a stream may block. A node sends several pings each second.
const standaloneSilence = 30 * time.Second

// send blocks, unlike conn.send, so that a client that does not read cannot fill the memory.
func (s *standaloneStream) send(m replication.Message) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_ = s.conn.SetWriteDeadline(time.Now().Add(standaloneSilence))
	if _, err := s.conn.Write(s.encoder.append(nil, m)); err != nil {
		s.conn.Close() // the reader notices it
	}
}

func (s *standaloneStream) read() (replication.Message, error) {
	_ = s.conn.SetReadDeadline(time.Now().Add(standaloneSilence))
	m, err := readMessage(s.conn.reader, maxClientMessage, func() {
		if now := time.Now(); now.Sub(s.keptAlive) >= replication.DefaultTuning().Ping {
			s.keptAlive = now
			_ = s.conn.SetReadDeadline(now.Add(standaloneSilence))
			s.send(&replication.Ping{}) // see replication.Node.Receiving
		}
	})
	if err != nil {
		return nil, err
	}
	return m, s.Authorize(s.request)
}

// serve returns why the stream ended. It answers pings while it merges, because a disk may be slow.
func (s *standaloneStream) serve(epoch uint64) error {
	m, err := s.read()
	if err != nil {
		return err
	}
	hello, isHello := m.(*replication.Hello)
	if !isHello {
		return errors.New("the first message is not Hello")
	}
	s.send(replication.StandaloneWelcome(s.Cluster, epoch, time.Now()))
	if hello.Cluster != s.Cluster || hello.Protocol < replication.Protocol {
		return fmt.Errorf("it has cluster %q and version %d of the protocol", hello.Cluster, hello.Protocol)
	}
	changes, batches := make(chan *replication.Changes), make(chan []*replication.Changes)
	var tasks sync.WaitGroup
	defer tasks.Wait()
	defer close(changes)
	tasks.Go(func() { collectBatches(changes, batches) })
	tasks.Go(func() { s.merge(batches) })
	for {
		m, err := s.read()
		if err != nil {
			return err
		}
		switch m := m.(type) {
		case *replication.Ping:
			s.send(&replication.Pong{Sent: m.Sent, Wall: time.Now().UnixNano()})
		case *replication.Changes:
			changes <- m
		}
	}
}

// collectBatches passes on together the changes that arrive during a merge. It closes batches when changes is closed.
func collectBatches(changes <-chan *replication.Changes, batches chan<- []*replication.Changes) {
	defer close(batches)
	var batch []*replication.Changes
	for size := 0; ; {
		in, out := changes, batches
		if len(batch) == 0 {
			out = nil
		} else if size >= maxClientMessage {
			in = nil
		}
		select {
		case m, isOpen := <-in:
			if !isOpen {
				return
			}
			batch, size = append(batch, m), size+sizeOf(m)
		case out <- batch:
			batch, size = nil, 0
		}
	}
}

// sizeOf returns about how many bytes a message needs.
func sizeOf(m *replication.Changes) int {
	size := 64
	for _, i := range m.Items {
		size += i.Size()
	}
	return size
}

// merge stores batches. After an error it discards the rest, because an Ack also covers all earlier messages.
func (s *standaloneStream) merge(batches <-chan []*replication.Changes) {
	hasFailed := false
	for batch := range batches {
		if hasFailed {
			continue
		}
		ack, err := replication.MergeStandalone(s.Store, batch, time.Now())
		if hasFailed = err != nil; hasFailed {
			s.Logger.Warn("replication: cannot store the changes of "+s.request.RemoteAddr, "error", err)
			s.conn.Close()
			continue
		}
		s.send(ack)
	}
}
