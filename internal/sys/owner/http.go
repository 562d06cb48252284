package owner

import (
	"context"
	"net"
	"net/http"
)

type connKey struct{}

// WithConn is an http.Server.ConnContext that lets Restrict find the connection of a request.
func WithConn(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, conn)
}

// Restrict responds with status 403 and a text to the requests whose connections Admits refuses. Its server needs WithConn.
func Restrict(next http.Handler, refusal string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		conn, isKnown := r.Context().Value(connKey{}).(net.Conn)
		if !isKnown || !Admits(conn) {
			http.Error(w, refusal, http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}
