package proxy

import (
	"bytes"
	"errors"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"chaosctl/internal/stdlib/wait"
)

const (
	bufferSize = 64 << 10
	maxQueued  = 64 // chunks that a client can send while a stage holds an earlier one
)

// A source gives the chunks of one direction to the goroutine that relays them. The last one has an end.
type source interface {
	next() chunk
	putBack(chunks ...chunk)
}

// backlog holds the chunks that were put back, with the next one last.
type backlog struct{ chunks []chunk }

func (b *backlog) putBack(chunks ...chunk) {
	for _, c := range slices.Backward(chunks) {
		b.chunks = append(b.chunks, c)
	}
}

func (b *backlog) pop() (next chunk, ok bool) {
	last := len(b.chunks) - 1
	if last < 0 {
		return chunk{}, false
	}
	next = b.chunks[last]
	b.chunks = slices.Delete(b.chunks, last, last+1)
	return next, true
}

// requestQueue is the source of a client. It usually holds one chunk, so that a server that reads nothing soon blocks its client.
type requestQueue struct {
	backlog
	queued     chan chunk
	hasRoom    chan struct{}
	readsAhead atomic.Bool
	ended      <-chan struct{} // of the connection
}

func newRequestQueue(ended <-chan struct{}) *requestQueue {
	return &requestQueue{queued: make(chan chunk, maxQueued), hasRoom: make(chan struct{}, 1), ended: ended}
}

// push returns when the client may send more, or the connection has ended.
func (q *requestQueue) push(next chunk) {
	select {
	case q.queued <- next:
	case <-q.ended:
	}
	for len(q.queued) > 0 && !q.readsAhead.Load() && next.end == nil {
		select {
		case <-q.hasRoom:
		case <-q.ended:
			return
		}
	}
}

func (q *requestQueue) wakeClient() {
	wait.Notify(q.hasRoom)
}

// readAhead lets the queue grow until stop. A stage that waits needs that to see when later data arrives, and when the client gives up.
func (q *requestQueue) readAhead() (stop func()) {
	q.readsAhead.Store(true)
	q.wakeClient()
	return func() { q.readsAhead.Store(false) }
}

func (q *requestQueue) waiting() int { return len(q.chunks) + len(q.queued) }

func (q *requestQueue) next() chunk {
	next, _ := q.nextUnless(nil)
	return next
}

func (q *requestQueue) nextUnless(stop <-chan struct{}) (next chunk, ok bool) {
	if next, ok = q.pop(); ok {
		return next, true
	}
	select {
	case next = <-q.queued:
		q.wakeClient()
		return next, true
	case <-q.ended:
		return chunk{end: errReset}, true
	case <-stop:
		return chunk{}, false
	}
}

// responseReader is the source of a server. Unless a stage looks ahead, it needs neither a goroutine nor a copy of the data.
type responseReader struct {
	backlog
	conn    *conn
	buffer  []byte     // of next; valid until the backlog is empty
	spare   []byte     // of ahead
	pending chan chunk // of a read that ahead has begun; nil for none

	arrived       chan struct{} // gets a value after data has been decoded
	turn, reading sync.Mutex    // see suspend
}

func (r *responseReader) next() chunk {
	if next, ok := r.pop(); ok {
		return next
	}
	if r.pending != nil {
		return r.decode(<-r.pending)
	}
	return r.decode(r.read(r.buffer))
}

// ahead delivers the data that follows the backlog. Its receiver must pass it to decode.
func (r *responseReader) ahead() <-chan chunk {
	if r.pending != nil {
		return r.pending
	}
	if r.spare == nil {
		r.spare = make([]byte, bufferSize)
	}
	pending := make(chan chunk, 1)
	r.pending = pending
	go func() { // it ends with the connection
		raw := r.read(r.spare)
		raw.data = bytes.Clone(raw.data)
		pending <- raw
	}()
	return pending
}

func (r *responseReader) read(buffer []byte) chunk {
	for {
		r.turn.Lock()
		r.reading.Lock()
		r.turn.Unlock()
		n, err := r.conn.server.Read(buffer)
		r.reading.Unlock()
		if !errors.Is(err, os.ErrDeadlineExceeded) {
			return chunk{data: buffer[:n], end: err}
		}
	}
}

// suspend interrupts a read, and keeps the reader from the server's socket until resume.
func (r *responseReader) suspend() (resume func()) {
	r.turn.Lock()
	defer r.turn.Unlock()
	_ = r.conn.server.SetReadDeadline(time.Now()) // a closed socket needs no interruption
	r.reading.Lock()
	_ = r.conn.server.SetReadDeadline(time.Time{})
	return r.reading.Unlock
}

func (r *responseReader) decode(raw chunk) chunk {
	r.pending = nil
	if raw.end != nil {
		r.conn.transcribeResponses(raw)
		return raw
	}
	next := r.conn.tracker.fromServer(raw.data)
	r.conn.transcribeResponses(next)
	wait.Notify(r.arrived)
	r.conn.tracker.settleHits(next.settled)
	for _, part := range next.parts {
		if observer := r.conn.proxy.Observer; observer != nil && part.IsComplete {
			observer.Response(r.conn.number, part.ID)
		}
	}
	return next
}
