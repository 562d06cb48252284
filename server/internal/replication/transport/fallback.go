package transport

import (
	"errors"
	"fmt"
	"net/http"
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
	case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests, status == http.StatusRequestTimeout:
		return fmt.Errorf("http status %d", status) // of a gateway in trouble, which says nothing about the peer
	case status == http.StatusUpgradeRequired:
		return errNoUpgrade
	}
	return errNoStream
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
