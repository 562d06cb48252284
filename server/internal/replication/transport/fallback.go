package transport

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"chaosctl/server/internal/replication/legacy"
)

// A node falls back to the routes of a legacy peer only where it must. Those replace whole memories, so they lose concurrent updates.

var (
	// errNoStream means that a peer has no stream route, like ai-memory 0.6.0.
	errNoStream = errors.New("the peer has no stream route")
	// errNoUpgrade means that the peer has the route, but a proxy removes the request to upgrade.
	errNoUpgrade = fmt.Errorf("%w behind its proxy", errNoStream)
)

// fallbackHeader marks the requests of a node that takes its peer for a legacy one.
const fallbackHeader = "Ai-Memory-Fallback"

// whyNoStream explains an answer to the request for a stream that no node has signed with the name of the protocol.
func whyNoStream(status int) error {
	switch {
	case status == http.StatusNotImplemented: // a gateway without upgrades
	case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests, status == http.StatusRequestTimeout:
		return fmt.Errorf("http status %d", status) // of a gateway in trouble, which says nothing about the peer
	case status == http.StatusUpgradeRequired:
		return errNoUpgrade
	}
	return errNoStream
}

// errGateway means that a peer takes streams, but the request for one did not reach it.
var errGateway = errors.New("a gateway has refused the stream: it must pass the Upgrade header on " + streamPath)

// checkFallback asks a peer that seems to be a legacy one. The node must not take a current peer for an empty old one.
func (d *Driver) checkFallback(ctx context.Context, c legacy.Client) error {
	ctx, cancel := context.WithTimeout(ctx, d.dialTimeout())
	defer cancel()
	if answer, ok := errors.AsType[*legacy.AnswerError](c.Health(ctx)); ok && answer.Status == http.StatusUpgradeRequired {
		return errGateway
	}
	return nil
}

// legacyClient returns the client for a peer that has no stream for the given cause.
func (d *Driver) legacyClient(p *peer, cause error) legacy.Client {
	c := legacy.Client{URL: p.url, HTTP: d.client, APIKey: d.options.APIKey}
	if !errors.Is(cause, errNoUpgrade) {
		c.Header = http.Header{fallbackHeader: {"true"}}
	}
	return c
}

// RefuseFallback answers nodes that take this one for a legacy peer, because a gateway has answered in its place. They connect again.
func RefuseFallback(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get(fallbackHeader) != "" {
			http.Error(w, "this node takes the changes of its peers on "+streamPath, http.StatusUpgradeRequired)
			return
		}
		next.ServeHTTP(w, r)
	})
}
