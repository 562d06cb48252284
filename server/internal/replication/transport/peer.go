package transport

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"chaosctl/server/internal/replication"
)

// Pauses between attempts to connect last an eighth of the time without a connection, within these limits. So a peer catches up
// soon after it becomes reachable, and an unreachable one costs little.
const (
	minPause         = time.Millisecond
	maxPause         = 50 * time.Millisecond
	maxRejectedPause = time.Second // if one of the nodes does not want the connection
)

// peer is a configured peer.
type peer struct {
	index int
	url   string
	wake  chan struct{} // ends a pause, or starts another attempt to connect

	problem atomic.Pointer[string] // why there is no connection; nil if there is one
	opened  atomic.Pointer[string] // nonce of the last connection from the address of the peer that it has not got back
	lag     lag                    // guarded by Driver.mu

	pulled, pushed atomic.Int64 // items
	roundTrip      atomic.Int64 // the latest time.Duration that TCP has measured

	isLegacy    atomic.Bool            // it has no stream route, like ai-memory 0.6.0
	pushFailure atomic.Pointer[string] // the error of the last push to it; nil if there was none

	legacy legacyProgress
}

func newPeer(index int, url string) *peer {
	return &peer{index: index, url: url, wake: make(chan struct{}, 1)}
}

// connect keeps a connection to a peer until ctx ends. Serve opens it and returns when it ends.
func (d *Driver) connect(ctx context.Context, p *peer, serve func(context.Context, *peer) error) {
	lost := time.Now()
	for ctx.Err() == nil {
		began := time.Now()
		err := serve(ctx, p)
		if ctx.Err() != nil {
			return
		}
		d.report(p, err)
		if time.Since(began) > time.Second {
			lost = time.Now()
		}
		sleep(ctx, pauseAfter(err, time.Since(lost)), p.wake)
		sleep(ctx, minPause-time.Since(began), nil)
	}
}

// pauseAfter returns the time until the next attempt to connect.
func pauseAfter(err error, unconnected time.Duration) time.Duration {
	switch pause := max(minPause, unconnected/8); {
	case errors.Is(err, syscall.ECONNREFUSED): // the peer is down; its first connection to this node ends the pause
		return maxPause
	case errors.Is(err, errIgnored), errors.Is(err, errRejected), errors.Is(err, errGateway):
		return min(pause, maxRejectedPause)
	default:
		return min(pause, maxPause)
	}
}

// wake has the driver try to connect at once: the peer may be reachable again.
func wake(p *peer) {
	select {
	case p.wake <- struct{}{}:
	default:
	}
}

// sleep pauses until the time is over, something is received, or ctx ends.
func sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-wake:
	case <-ctx.Done():
	}
}

// errIgnored means that the node does not want a connection to this address.
var errIgnored = errors.New("not a peer")

// report logs the first failure of several in a row.
func (d *Driver) report(p *peer, err error) {
	text := err.Error()
	if old := p.problem.Swap(&text); old == nil || *old != text {
		d.options.Logger.Warn("replication: no connection to "+p.url, "error", err)
	}
}

// listen opens a connection on which a peer sends its changes to this guest.
func (d *Driver) listen(ctx context.Context, p *peer) error {
	c, err := d.dial(ctx, p, toGuest)
	if err != nil {
		return err
	}
	return d.serve(endpoint{c, noPeer}, c.reader, func(now replication.Time, id replication.Conn) { d.node.Accepted(now, id) }, func(m replication.Message) error {
		if changes, ok := m.(*replication.Changes); ok {
			p.pulled.Add(int64(len(changes.Items)))
		}
		return nil
	})
}

// converse opens the connection on which this node sends its changes.
func (d *Driver) converse(ctx context.Context, p *peer) error {
	began := d.now().Elapsed
	c, err := d.dial(ctx, p, toPeer)
	client := d.legacyClient(p, err)
	if errors.Is(err, errNoStream) {
		err = cmp.Or(d.checkFallback(ctx, client), err)
	}
	p.isLegacy.Store(errors.Is(err, errNoStream))
	if errors.Is(err, errNoStream) && !d.options.IsGuest {
		return d.runLegacy(ctx, p, client)
	}
	if err != nil {
		if ctx.Err() == nil {
			d.report(p, err) // before the writes fail: it is their cause
		}
		d.update(func(now replication.Time) { d.node.Unreachable(now, p.index, began, isRefused(err)) })
		return err
	}
	for c != nil {
		c, err = d.sendChanges(ctx, p, c)
	}
	return err
}

// sendChanges serves a connection to a peer until it ends. It returns the one that replaces it, if any.
func (d *Driver) sendChanges(ctx context.Context, p *peer, c *conn) (*conn, error) {
	ctx, cancel := context.WithCancel(ctx)
	replacement := make(chan *conn)
	go func() { replacement <- d.replaceIfStalled(ctx, p, c) }()
	err := d.serve(endpoint{c, p.index}, c.reader, func(now replication.Time, id replication.Conn) { d.node.Opened(now, id, p.index) }, func(m replication.Message) error {
		if w, ok := m.(*replication.Welcome); ok {
			return d.welcomed(p, w)
		}
		return nil
	})
	cancel()
	return <-replacement, err
}

// welcomed checks whether the node accepts a peer.
func (d *Driver) welcomed(p *peer, w *replication.Welcome) error {
	d.mu.Lock()
	ignored := d.node.Status(d.now()).Peers[p.index].Ignored
	d.mu.Unlock()
	switch {
	case w.Cluster != d.options.Cluster:
		return fmt.Errorf("%w: it belongs to cluster %q, and this node to %q", errIgnored, w.Cluster, d.options.Cluster)
	case w.Protocol < replication.Protocol || len(w.Epochs) == 0:
		return fmt.Errorf("%w: it speaks version %d of the protocol, and this node version %d", errIgnored, w.Protocol, replication.Protocol)
	case ignored:
		return fmt.Errorf("%w: the address leads to this node, or to the same one as another address", errIgnored)
	}
	if p.problem.Swap(nil) != nil {
		d.options.Logger.Info("replication: connected to " + p.url)
	}
	return nil
}

// serve passes the messages of a connection to the node until it ends. It returns the first error of check, which gets
// each message after the node.
func (d *Driver) serve(c endpoint, reader *bufio.Reader, tell func(replication.Time, replication.Conn), check func(replication.Message) error) error {
	id := d.open(c, tell)
	defer d.closed(id)
	receiving := func() { d.update(func(now replication.Time) { d.node.Receiving(now, id) }) }
	for {
		m, err := readMessage(reader, maxMessageSize, receiving)
		if err != nil {
			return fmt.Errorf("the connection ended: %w", err)
		}
		d.received(id, m)
		if check == nil {
			continue
		}
		if err := check(m); err != nil {
			return err
		}
	}
}

// isRefused reports whether a host or router has given a definite answer. After a timeout, the peer may still answer.
func isRefused(err error) bool {
	timeout, ok := errors.AsType[net.Error](err)
	hasTimedOut := errors.Is(err, context.DeadlineExceeded) || ok && timeout.Timeout()
	return !hasTimedOut
}

// ParsePeers parses a comma-separated list of base URLs. It rejects invalid items, which could never acknowledge a
// write, and duplicates, which would count one node twice.
func ParsePeers(list string) ([]string, error) {
	var peers []string
	seen := map[string]bool{}
	for i, item := range strings.Split(list, ",") {
		base, err := parsePeer(item)
		if err == nil && seen[base] {
			err = errors.New("it is listed twice")
		}
		if err != nil {
			return nil, fmt.Errorf("quorum peer %d (%q): %w; give base URLs such as http://10.0.0.2:9077, separated by commas", i+1, item, err)
		}
		seen[base] = true
		peers = append(peers, base)
	}
	return peers, nil
}

func parsePeer(item string) (string, error) {
	item = strings.TrimRight(strings.TrimSpace(item), "/")
	if item == "" {
		return "", errors.New("it is empty")
	}
	u, err := url.Parse(item)
	switch {
	case err != nil:
		return "", errors.New("it is not a URL")
	case u.Scheme != "http" && u.Scheme != "https":
		return "", errors.New("its scheme is neither http nor https")
	case u.Hostname() == "":
		return "", errors.New("it names no host")
	case u.User != nil || u.RawQuery != "" || u.Fragment != "":
		return "", errors.New("it has more than scheme, host, port and path")
	}
	return item, nil
}
