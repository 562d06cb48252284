package live

import (
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"fmt"
	"net"
	"net/http"
	"strings"

	"chaosctl/internal/network/owner"
)

const tokenParameter = "token"

// Content security policies. Copies of a campaign's files may contain anything, so that only the live page may run a script.
const (
	policy     = "default-src 'none'; style-src 'unsafe-inline'; img-src data:; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"
	livePolicy = policy + "; script-src 'self'; connect-src 'self'"
)

// secure refuses changes that other websites request, and keeps them from embedding the pages.
func secure(next http.Handler) http.Handler {
	return http.NewCrossOriginProtection().Handler(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", policy)
		h.Set("Cross-Origin-Resource-Policy", "same-origin")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin") // no-referrer would also hide the origin of the heal button
		h.Set("Cache-Control", "no-store")
		next.ServeHTTP(w, r)
	}))
}

// newToken returns a random token for an address that other hosts may reach, and none for a loopback address.
func newToken(ip net.IP) string {
	if ip.IsLoopback() {
		return ""
	}
	return rand.Text()
}

// restrictAccess demands the token. Without one, it admits only this user and root. It then accepts only names of this host, because
// another website could let its own name point to a loopback address.
func (s *Server) restrictAccess(next http.Handler) http.Handler {
	if s.options.Token == "" {
		byName := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !isLoopbackHost(r.Host) {
				http.Error(w, "open this page as http://localhost", http.StatusForbidden)
				return
			}
			next.ServeHTTP(w, r)
		})
		return owner.Restrict(byName, "this page belongs to another user, who can share it with chaosctl serve --token-file")
	}
	token := s.options.Token
	cookie := cookieName(token)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodGet && isEqual(r.URL.Query().Get(tokenParameter), token) {
			http.SetCookie(w, &http.Cookie{Name: cookie, Value: token, Path: "/", HttpOnly: true, SameSite: http.SameSiteLaxMode})
			http.Redirect(w, r, r.URL.Path, http.StatusSeeOther) // so that the token is not in the address bar
			return
		}
		sent, _ := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		if c, err := r.Cookie(cookie); err == nil && sent == "" {
			sent = c.Value
		}
		if !isEqual(sent, token) {
			w.Header().Set("WWW-Authenticate", "Bearer")
			http.Error(w, "open the address that chaosctl printed, with its token as ?token=TOKEN", http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func isEqual(sent, token string) bool {
	return subtle.ConstantTimeCompare([]byte(sent), []byte(token)) == 1
}

// cookieName differs between the servers of a host, because they share cookies.
func cookieName(token string) string {
	hash := sha256.Sum256([]byte(token))
	return fmt.Sprintf("chaosctl-%x", hash[:4])
}

func isLoopbackHost(host string) bool {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	ip := net.ParseIP(strings.Trim(host, "[]"))
	return host == "localhost" || ip != nil && ip.IsLoopback()
}
