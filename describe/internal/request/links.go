package request

import (
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"chaosctl/internal/input/unreadable"
)

// The syntax of the header Link, by RFC 8288, section 3.
const quotedString = `"(?:\\.|[^"\\])*"`

var (
	firstLink     = regexp.MustCompile(`^[\s,]*<([^>]*)>((?:` + quotedString + `|[^<"])*)`)
	linkParameter = regexp.MustCompile(`;\s*([^\s=;,]+)\s*=\s*(` + quotedString + `|[^;,]*)`)
)

// nextLink returns the target of the next page in a header Link, or "".
func nextLink(header string) (string, error) {
	for rest := header; rest != ""; {
		link := firstLink.FindStringSubmatch(rest)
		if link == nil {
			return "", fmt.Errorf(`%w: the header Link is %.100q, not like <URL>; rel="next"`, unreadable.Err, header)
		}
		if slices.Contains(relationsOf(link[2]), "next") {
			return strings.TrimSpace(link[1]), nil
		}
		rest = rest[len(link[0]):]
	}
	return "", nil
}

func relationsOf(parameters string) []string {
	for _, parameter := range linkParameter.FindAllStringSubmatch(strings.ToLower(parameters), -1) {
		if parameter[1] == "rel" {
			return strings.Fields(strings.Trim(parameter[2], `"' `))
		}
	}
	return nil
}

// Resolve returns the path that a relative link in the response stands for. It returns any other string as it is.
func (r Response) Resolve(link string) string {
	reference, err := url.Parse(link)
	if err != nil || link == "" || reference.IsAbs() || strings.HasPrefix(link, "/") {
		return link
	}
	base, err := url.Parse(r.url)
	if err != nil || !base.IsAbs() { // a command has no URL
		return link
	}
	return base.ResolveReference(reference).RequestURI()
}

// isLink reports whether a string from the response cannot be an id or a cursor. Following one of those would get a 404, and blame the
// service for a mistake in the description.
func (r Response) isLink(text string) bool {
	isLocation := text == r.Header.Get("Location") || text == r.Header.Get("Content-Location")
	isInLinkHeader := strings.Contains(r.linkHeader(), "<"+text+">")
	return isLocation || isInLinkHeader || strings.Contains(text, "?") || strings.HasPrefix(text, "./") || strings.HasPrefix(text, "../")
}

func (r Response) linkHeader() string { return strings.Join(r.Header.Values("Link"), ", ") }

// LinkValue returns the name of the saved value with which the path begins, or "".
func (r *Request) LinkValue() string { return r.http.linkValue }

// resolveSaved resolves a value that a later request follows. That request no longer knows where the value came from.
func (r Response) resolveSaved(name string, value any) any {
	text, isString := value.(string)
	if isString && r.request.linkValues[name] && (r.isLink(text) || strings.Contains(text, "/")) {
		return r.Resolve(text)
	}
	return value
}

// pathOf drops the host of a link, so that a response cannot lead requests away from the node.
func pathOf(link string) (string, error) {
	u, err := url.Parse(link)
	if err != nil || u.Host == "" && !strings.HasPrefix(u.Path, "/") || !slices.Contains([]string{"", "http", "https"}, u.Scheme) {
		return "", fmt.Errorf("%w: %.100q is neither a path nor an HTTP URL", unreadable.Err, link)
	}
	return u.RequestURI(), nil
}
