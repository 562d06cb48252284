package httpapi

import (
	"net/http"

	"chaosctl/server/internal/access"
)

// RequireOwner returns a handler that refuses other users and machines with 403, unless the server asks its clients for credentials.
func RequireOwner(credentials *access.Credentials, next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if credentials.IsForeign(r) {
			w.Header().Set("Connection", "close") // the check also fails while the server has no free file descriptor
			refuse(w, access.NotOwnerMessage)
			return
		}
		next.ServeHTTP(w, r)
	})
}
