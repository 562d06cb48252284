package access

import (
	"crypto/sha256"
	"crypto/subtle"
	"iter"
	"net/http"
	"strings"
	"sync/atomic"
)

// HealthPath needs no API key.
const HealthPath = "/api/v1/health"

// UnauthorizedMessage is the error for a request without a valid key.
const UnauthorizedMessage = "missing or invalid API key"

// APIKeys are the API keys that a server accepts. The zero value accepts all requests. It is safe for
// concurrent use.
type APIKeys struct{ current atomic.Pointer[keySet] }

type keySet struct {
	peerKey string
	digests [][sha256.Size]byte
}

// Replace replaces all keys. Without keys, all requests are accepted.
func (k *APIKeys) Replace(keys []string) {
	if len(keys) == 0 {
		k.current.Store(nil)
		return
	}
	set := &keySet{peerKey: keys[0]}
	for _, key := range keys {
		set.digests = append(set.digests, sha256.Sum256([]byte(key)))
	}
	k.current.Store(set)
}

// PeerKey returns the key for peers with ai-memory 0.6.0. It is empty if there are no keys.
func (k *APIKeys) PeerKey() string {
	if set := k.current.Load(); set != nil {
		return set.peerKey
	}
	return ""
}

// Authorized reports whether a request has a valid key or needs none. If it has several keys, one valid key is enough.
func (k *APIKeys) Authorized(r *http.Request) bool {
	set := k.current.Load()
	if set == nil || isPublic(r) {
		return true
	}
	for key := range requestKeys(r) {
		if set.contains(key) {
			return true
		}
	}
	return false
}

// isPublic reports whether everybody may send a request, because its response shows no data.
func isPublic(r *http.Request) bool {
	return r.Method == http.MethodOptions || r.URL.EscapedPath() == HealthPath
}

// RequireKey returns a handler that rejects requests without a valid key.
func (k *APIKeys) RequireKey(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !k.Authorized(r) {
			w.Header().Set("WWW-Authenticate", "Bearer")
			http.Error(w, UnauthorizedMessage, http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// contains takes the same time for all keys, whatever their length.
func (s *keySet) contains(key string) bool {
	digest, found := sha256.Sum256([]byte(key)), 0
	for i := range s.digests {
		found |= subtle.ConstantTimeCompare(digest[:], s.digests[i][:])
	}
	return found == 1
}

// requestKeys returns the values of X-API-Key and of the query parameter api_key. ai-memory 0.6.0 does
// not percent-decode the latter.
func requestKeys(r *http.Request) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, key := range r.Header["X-Api-Key"] {
			if !yield(key) {
				return
			}
		}
		for parameter := range strings.SplitSeq(r.URL.RawQuery, "&") {
			if key, ok := strings.CutPrefix(parameter, "api_key="); ok && !yield(key) {
				return
			}
		}
	}
}
