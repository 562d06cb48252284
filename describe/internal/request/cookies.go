package request

import (
	"net/http"
	"slices"
	"strings"
	"sync"

	"chaosctl/internal/stdlib/each"
)

// The limits of a Jar, like those of browsers.
const (
	maxCookies    = 180
	maxCookieSize = 4096
)

// Jar holds the cookies of one client. Unlike net/http/cookiejar, it can be copied, and it ignores Domain and Secure: the nodes stand
// behind one name and a TLS proxy in production. The zero value is empty. It is safe for concurrent use.
type Jar struct {
	mu      sync.Mutex
	cookies []cookie // the oldest first
}

// Clone returns an independent jar with the same cookies.
func (j *Jar) Clone() *Jar {
	j.mu.Lock()
	defer j.mu.Unlock()
	return &Jar{cookies: slices.Clone(j.cookies)}
}

// Values returns the values of all cookies.
func (j *Jar) Values() []string {
	return each.Map(j.Clone().cookies, func(c cookie) string { return strings.Trim(c.value, `"`) })
}

// Merge takes the cookies of another jar.
func (j *Jar) Merge(other *Jar) {
	for _, c := range other.Clone().cookies {
		j.put(c)
	}
}

// store takes the cookies of a response.
func (j *Jar) store(site, requestPath string, header http.Header) {
	for _, line := range header.Values("Set-Cookie") {
		if c, isValid := parseSetCookie(line, requestPath); isValid {
			c.site = site
			j.put(c)
		}
	}
}

// put adds, replaces or removes a cookie, by RFC 6265, section 5.3.
func (j *Jar) put(c cookie) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.cookies = slices.DeleteFunc(j.cookies, func(old cookie) bool { return old.site == c.site && old.name == c.name && old.path == c.path })
	if !c.hasExpired() {
		j.cookies = append(j.cookies, c)
	}
	j.cookies = j.cookies[max(0, len(j.cookies)-maxCookies):]
}

// addTo completes the header Cookie. A cookie that the description sets itself wins.
func (j *Jar) addTo(header map[string]string, site, requestPath string) {
	cookies := j.Clone().cookies
	slices.SortStableFunc(cookies, func(a, b cookie) int { return len(b.path) - len(a.path) })
	stated := ";" + strings.ReplaceAll(header["Cookie"], " ", "")
	for _, c := range cookies {
		isOnPath := requestPath == c.path || strings.HasPrefix(requestPath, strings.TrimSuffix(c.path, "/")+"/")
		if c.site != site || !isOnPath || c.hasExpired() || strings.Contains(stated, ";"+c.name+"=") {
			continue
		}
		header["Cookie"] = strings.TrimPrefix(header["Cookie"]+"; "+c.pair(), "; ")
	}
}
