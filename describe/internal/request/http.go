package request

import (
	"cmp"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"strings"

	"chaosctl/cluster/httpclient"
	"chaosctl/describe/internal/expand"
	"chaosctl/internal/input/bounded"
	"chaosctl/internal/input/stream"
)

const contentType = "Content-Type"

// httpTemplate builds the HTTP form of a request.
type httpTemplate struct {
	line, body           expand.Template
	headers              map[string]expand.Template // by their canonical names
	common               map[string]expand.Template // those of the description that the request does not replace
	linkValue            string                     // the name of the value with which the path begins, if any
	port                 string
	usesTLS, hasJSONBody bool
}

func compileHTTP(spec Spec, defaults Defaults) httpTemplate {
	h := httpTemplate{
		line: expand.Parse(spec.Request), body: expand.Parse(spec.Body),
		headers: map[string]expand.Template{}, common: map[string]expand.Template{},
		port: spec.Port, usesTLS: *cmp.Or(spec.TLS, &defaults.TLS), hasJSONBody: looksLikeJSON(spec.Body),
	}
	if match := requestLine.FindStringSubmatch(spec.Request); match != nil {
		h.linkValue = match[1]
	}
	for name, text := range defaults.Headers {
		h.common[http.CanonicalHeaderKey(name)] = expand.Parse(text)
	}
	for name, text := range spec.Headers {
		h.headers[http.CanonicalHeaderKey(name)] = expand.Parse(text)
		delete(h.common, http.CanonicalHeaderKey(name))
	}
	return h
}

func looksLikeJSON(body string) bool {
	body = strings.TrimSpace(body)
	isObject := strings.HasPrefix(body, "{") && !strings.HasPrefix(body, "{{")
	return isObject || strings.HasPrefix(body, "[")
}

// build expands the request. A link, unless it is empty, replaces the path.
func (h httpTemplate) build(c Call, link string) (built httpclient.Request, _ error) {
	v := c.Variables
	line, err := h.expandLine(v)
	if err != nil {
		return built, err
	}
	method, path, _ := strings.Cut(line, " ")
	if link != "" {
		path, err = pathOf(link)
		if err != nil {
			return built, fmt.Errorf("next: %w: if it is a cursor, insert it into the request as {{.Next}}", err)
		}
	}
	built.Method = method
	built.URL = h.origin(v) + strings.ReplaceAll(strings.TrimSpace(path), " ", "%20") // net/http escapes them only before the query
	built.Header = map[string]string{}
	if h.hasJSONBody {
		built.Header[contentType] = "application/json"
	}
	for name, header := range h.common {
		// A header is left out until the login or the setup has saved its values.
		if text, err := header.Expand(v); err == nil && c.Site == "" {
			built.Header[name] = text
		}
	}
	for name, header := range h.headers {
		built.Header[name], err = header.Expand(v)
		if err != nil {
			return built, err
		}
	}
	switch {
	case strings.HasPrefix(strings.ToLower(built.Header[contentType]), "application/x-www-form-urlencoded"):
		v = v.InURL()
	case h.hasJSONBody:
		v = v.InJSON()
	}
	body, err := h.body.Expand(v)
	built.Body = []byte(body)
	return built, err
}

// expandLine returns the method and the path. A saved value may span several segments of the path, but cannot leave its place.
func (h httpTemplate) expandLine(v expand.Variables) (string, error) {
	v.Key = cmp.Or(v.PathKey, v.Key)
	escaped := v.InURL()
	for name := range v.Saved {
		if strings.Contains("/"+v.Values[name]+"/", "/../") {
			escaped.Values[name] = strings.NewReplacer("/", "%2F", ".", "%2E").Replace(escaped.Values[name])
		}
	}
	if link, isSaved := v.Values[h.linkValue]; isSaved {
		path, err := pathOf(link)
		if err != nil {
			return "", fmt.Errorf("the value %s: %w", h.linkValue, err)
		}
		escaped.Values[h.linkValue] = path
	}
	return h.line.Expand(escaped)
}

// origin returns the beginning of the URL.
func (h httpTemplate) origin(v expand.Variables) string {
	address := v.Address
	if port, ok := Port(v.Ports, h.port); ok {
		address = net.JoinHostPort(v.Host, strconv.Itoa(port))
	}
	if h.usesTLS {
		return "https://" + address
	}
	return "http://" + address
}

// Port returns the port that a name from node.ports or a number stands for.
func Port(named map[string]int, text string) (int, bool) {
	if port, isNamed := named[text]; isNamed {
		return port, true
	}
	port, err := strconv.Atoi(text)
	return port, err == nil && port > 0 && port < 1<<16
}

func sendHTTP(ctx context.Context, r *Request, t Transport, c Call, limit int) (Response, error) {
	link := c.Variables.Next
	if link != "" && r.selectsPage() {
		link = ""
	}
	built, err := r.http.build(c, link)
	if err != nil {
		return Response{isUnseen: true}, err
	}
	built.Sent = c.Sent
	built.MaxAnswer = int64(limit) + 1
	built.IsRead = r.rules.isRead
	if r.http.usesTLS {
		built.TLS = func() (*tls.Config, error) { return t.TLS(c.Variables) }
	}
	path, _, _ := strings.Cut(strings.TrimPrefix(built.URL, r.http.origin(c.Variables)), "?")
	jar := cmp.Or(c.Cookies, &Jar{})
	stated := built.Header["Cookie"]
	if !c.OmitsCookies {
		jar.addTo(built.Header, c.Site, path)
	}
	hasMessages := false
	if c.Each != nil {
		built.Stream = func(code int, header http.Header, body io.Reader) error {
			text, err := stream.Decode(body, encodingOf(header))
			if err != nil {
				return err
			}
			return split(header, text, func(message string) error {
				hasMessages = true
				one := Response{Code: code, Header: header, Text: message, request: r}
				one.Result = r.classifier.outcome(one, nil)
				return r.passOn(ctx, one, c)
			})
		}
	}
	got, err := t.HTTP.Do(ctx, built)
	if stream.IsWrongEncoding(err) {
		err = stream.EncodingError(encodingOf(got.Header), err)
	}
	jar.store(c.Site, path, got.Header)
	if got.Code >= http.StatusMultipleChoices { // the status suffices
		err = nil
	} else if err := bounded.CheckSize(got.Body, limit); err != nil {
		return Response{Code: got.Code, Header: got.Header}, err
	}
	return Response{
		Code: got.Code, Header: got.Header, Text: string(got.Body), HadCookies: got.Code != 0 && built.Header["Cookie"] != stated,
		url: built.URL, isUnseen: got.Unseen, hasMessages: hasMessages,
	}, err
}
