package request

import (
	"net/http"
	"path"
	"slices"
	"strings"
	"sync"
	"time"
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
	cookies []siteCookie // the oldest first
}

type siteCookie struct {
	*http.Cookie

	site string // as in Call
}

func (c siteCookie) hasExpired() bool {
	return c.MaxAge < 0 || !c.Expires.IsZero() && c.Expires.Before(time.Now())
}

// Clone returns an independent jar with the same cookies.
func (j *Jar) Clone() *Jar {
	j.mu.Lock()
	defer j.mu.Unlock()
	return &Jar{cookies: slices.Clone(j.cookies)}
}

// Values returns the values of all cookies.
func (j *Jar) Values() (values []string) {
	for _, c := range j.Clone().cookies {
		values = append(values, c.Value)
	}
	return values
}

// store takes the cookies of a response, by RFC 6265, section 5.3.
func (j *Jar) store(site, requestPath string, header http.Header) {
	j.mu.Lock()
	defer j.mu.Unlock()
	for _, line := range header.Values("Set-Cookie") {
		parsed, err := http.ParseSetCookie(line)
		if err != nil || len(parsed.Name)+len(parsed.Value) > maxCookieSize {
			continue
		}
		c := siteCookie{parsed, site}
		if !strings.HasPrefix(c.Path, "/") {
			c.Path = path.Dir(requestPath)
		}
		if c.MaxAge > 0 {
			c.Expires = time.Unix(time.Now().Unix()+int64(c.MaxAge)+1, 0)
		}
		j.cookies = slices.DeleteFunc(j.cookies, func(old siteCookie) bool { return old.site == site && old.Name == c.Name && old.Path == c.Path })
		if !c.hasExpired() {
			j.cookies = append(j.cookies, c)
		}
		j.cookies = j.cookies[max(0, len(j.cookies)-maxCookies):]
	}
}

// addTo completes the header Cookie. A cookie that the description sets itself wins.
func (j *Jar) addTo(header map[string]string, site, requestPath string) {
	cookies := j.Clone().cookies
	slices.SortStableFunc(cookies, func(a, b siteCookie) int { return len(b.Path) - len(a.Path) })
	stated := ";" + strings.ReplaceAll(header["Cookie"], " ", "")
	for _, c := range cookies {
		isOnPath := requestPath == c.Path || strings.HasPrefix(requestPath, strings.TrimSuffix(c.Path, "/")+"/")
		if c.site != site || !isOnPath || c.hasExpired() || strings.Contains(stated, ";"+c.Name+"=") {
			continue
		}
		value := c.Value
		if c.Quoted {
			value = `"` + value + `"`
		}
		header["Cookie"] = strings.TrimPrefix(header["Cookie"]+"; "+c.Name+"="+value, "; ")
	}
}
