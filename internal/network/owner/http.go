package owner

import (
	"context"
	"net"
	"net/http"
	"sync"
)

// checkKey is the context key of a function that reports whether the connection of a request is admitted.
type checkKey struct{}

// WithConn is an http.Server.ConnContext for AdmitsRequest. The kernel is asked for the user of a connection at most once.
func WithConn(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, checkKey{}, sync.OnceValue(func() bool { return Admits(conn) }))
}

// AdmitsRequest is Admits for the connection of a request. Its server needs WithConn.
func AdmitsRequest(r *http.Request) bool {
	admits, isKnown := r.Context().Value(checkKey{}).(func() bool)
	return isKnown && admits()
}

// Restrict responds with status 403 and a text to the requests that AdmitsRequest refuses.
func Restrict(next http.Handler, refusal string) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !AdmitsRequest(r) {
			w.Header().Set("Connection", "close") // the check also fails while the server has no free file descriptor
			http.Error(w, refusal, http.StatusForbidden)
			return
		}
		next.ServeHTTP(w, r)
	})
}
