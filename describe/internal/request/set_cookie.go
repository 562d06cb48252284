package request

import (
	"errors"
	"path"
	"strconv"
	"strings"
	"time"
)

// maxCookieAge is the longest Max-Age in seconds, as in browsers.
const maxCookieAge = 400 * 24 * 60 * 60

type cookie struct {
	name, value string // as the service wrote them, with any quotes
	path        string
	site        string    // as in Call
	expires     time.Time // zero for never
}

func (c cookie) hasExpired() bool { return !c.expires.IsZero() && !c.expires.After(time.Now()) }

// pair returns the cookie's part of the header Cookie.
func (c cookie) pair() string { return strings.TrimPrefix(c.name+"="+c.value, "=") }

// parseSetCookie follows RFC 6265, section 5.2. http.ParseSetCookie refuses characters that browsers return, such as \ and :.
func parseSetCookie(line, requestPath string) (_ cookie, isValid bool) {
	parts := strings.Split(line, ";")
	c := cookie{path: path.Dir(requestPath)}
	c.name, c.value = splitPair(parts[0])
	if !strings.Contains(parts[0], "=") { // browsers take it for a value without a name
		c.name, c.value = c.value, c.name
	}
	attributes := map[string]string{}
	for _, part := range parts[1:] {
		name, value := splitPair(part)
		attributes[strings.ToLower(name)] = value
	}
	if strings.HasPrefix(attributes["path"], "/") {
		c.path = attributes["path"]
	}
	c.expires = expiryOf(attributes)
	size := len(c.name) + len(c.value)
	return c, size > 0 && size <= maxCookieSize
}

func splitPair(text string) (name, value string) {
	name, value, _ = strings.Cut(text, "=")
	return strings.Trim(name, " \t"), strings.Trim(value, " \t")
}

func expiryOf(attributes map[string]string) time.Time {
	if seconds, err := strconv.Atoi(attributes["max-age"]); err == nil || errors.Is(err, strconv.ErrRange) {
		return time.Now().Add(time.Duration(min(max(seconds, 0), maxCookieAge)) * time.Second)
	}
	layouts := []string{time.RFC1123, time.RFC1123Z, time.RFC850, time.ANSIC, "Mon, 2-Jan-2006 15:04:05 MST", "Mon, 2-Jan-06 15:04:05 MST"}
	for _, layout := range layouts {
		if date, err := time.Parse(layout, attributes["expires"]); err == nil {
			return date
		}
	}
	return time.Time{}
}
