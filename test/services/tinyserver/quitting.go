package main

import (
	"context"
	"errors"
	"net"
	"sync"
	"syscall"
)

// errUnavailable is the answer 503 of a peer.
var errUnavailable = errors.New("the peer is unavailable")

var errQuit = errors.New("the node has given up on this peer")

// quitter implements the defects that take one kind of temporary error for a permanent one.
type quitter struct {
	mu      sync.Mutex // guards the fields below
	reached map[string]bool
	quit    map[string]bool
}

// allows reports whether a request may be sent. A node that has given up on a peer also pulls from no other one.
func (q *quitter) allows(peer string, isPull bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return !q.quit[peer] && (!isPull || len(q.quit) == 0)
}

// record ignores the errors of peers that have not started yet.
func (q *quitter) record(d defect, peer string, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.reached == nil {
		q.reached, q.quit = map[string]bool{}, map[string]bool{}
	}
	q.reached[peer] = q.reached[peer] || err == nil
	_, isLookup := errors.AsType[*net.DNSError](err)
	if q.reached[peer] && map[defect]bool{
		quitsOnReset: errors.Is(err, syscall.ECONNRESET), quitsOn503: errors.Is(err, errUnavailable),
		quitsOnLookup: isLookup, quitsOnTimeout: errors.Is(err, context.DeadlineExceeded),
	}[d] {
		q.quit[peer] = true
	}
}
