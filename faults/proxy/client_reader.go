package proxy

import (
	"bytes"
	"context"
	"errors"
	"os"
	"time"

	"chaosctl/internal/network/protocol"
	"chaosctl/internal/stdlib/wait"
)

// A stand-in replaces only a request that the server has not begun to get. So a rule for errors joins the pieces of large requests.
const (
	smallestPiece = 1 << 10 // bytes; less than a segment of TCP
	longestGap    = 5 * time.Millisecond
)

// The limits of the wait for session tickets.
const (
	firstTicketTime = 250 * time.Millisecond
	nextTicketTime  = 50 * time.Millisecond // longer than a delayed acknowledgement of TCP
	maxTickets      = 8
)

// clientReader gives the data of a client to the tracker, as plain text if the proxy can end its TLS.
type clientReader struct {
	conn   *conn
	buffer []byte
	err    error // that has followed the last data

	hasBegun       bool
	verdict        func(error) // takes the result of the first read after a handshake of the proxy; may be nil
	expectsTickets bool        // the last data has completed a handshake that tickets may follow
	rest           []byte      // that came with the end of that handshake
}

func (r *clientReader) next(ctx context.Context) ([]byte, error) {
	data, err := r.read()
	if r.verdict != nil {
		r.verdict(err)
		r.verdict = nil
	}
	if err != nil {
		return nil, err
	}
	if !r.hasBegun {
		r.hasBegun = true
		r.conn.identifyCaller()
	}
	if upgrade, isFound := r.conn.tracker.findUpgrade(data); isFound {
		h := handshake{conn: r.conn, upgrade: upgrade, received: data}
		isEnded, err := h.run(ctx)
		switch {
		case err != nil:
			r.conn.lockedReset()
			return nil, err
		case isEnded:
			r.verdict = h.judge
			return r.next(ctx)
		}
		data = h.received
	}
	return r.separateTickets(ctx, data), nil
}

// separateTickets keeps the session tickets of TLS 1.3 from counting as the response to the first request.
//
// A client sends its Finished and its first request at once, and OpenSSL responds to the Finished with two tickets. They are encrypted like
// any data. A rule that lost them would reset the connection before the server has read the request. So the Finished goes on alone, and
// the request waits until the tickets have passed. Only a connection with a rule pays for that.
func (r *clientReader) separateTickets(ctx context.Context, data []byte) []byte {
	c := r.conn
	if r.expectsTickets && c.hasRule(func(*ActiveRule) bool { return true }) {
		patience := firstTicketTime
		for i := 0; i < maxTickets && ctx.Err() == nil && wait.Within(c.responses.arrived, patience); i++ {
			patience = nextTicketTime
		}
	}
	size := c.tracker.beforeTickets(data)
	r.expectsTickets = size > 0 && wait.IsClosed(c.connected)
	if !r.expectsTickets {
		return data
	}
	select {
	case <-c.responses.arrived: // of the handshake
	default:
	}
	r.rest = data[size:]
	return data[:size]
}

func (r *clientReader) read() ([]byte, error) {
	if rest := r.rest; len(rest) > 0 {
		r.rest = nil
		return rest, nil
	}
	if r.err != nil {
		return nil, r.err
	}
	client := r.conn.client
	n, err := client.Read(r.buffer)
	data := bytes.Clone(r.buffer[:n])
	// Some clients write the head and the body separately. A fault can repeat a request only if its first piece has the name.
	joinsPieces := n >= smallestPiece && r.conn.mayGetError()
	hasMore := joinsPieces || protocol.AwaitsBody(data)
	if !hasMore {
		return data, err
	}
	for err == nil && hasMore && len(data) < maxRequestSize {
		_ = client.SetReadDeadline(time.Now().Add(longestGap)) // a failure shows in Read
		n, err = client.Read(r.buffer)
		data = append(data, r.buffer[:n]...)
		hasMore = joinsPieces && n >= smallestPiece
	}
	_ = client.SetReadDeadline(time.Time{})
	if !errors.Is(err, os.ErrDeadlineExceeded) {
		r.err = err
	}
	return data, nil
}
