package request

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"chaosctl/cluster/custom/internal/expand"
	"chaosctl/cluster/httpclient"
	"chaosctl/internal/input/bounded"
)

const contentType = "Content-Type"

// httpTemplate builds the HTTP form of a request.
type httpTemplate struct {
	line, body           expand.Template
	headers              map[string]expand.Template // by their canonical names
	port                 string
	usesTLS, hasJSONBody bool
}

func compileHTTP(spec Spec, defaults Defaults) httpTemplate {
	h := httpTemplate{
		line: expand.Parse(spec.Request), body: expand.Parse(spec.Body), headers: map[string]expand.Template{},
		port: spec.Port, usesTLS: *cmp.Or(spec.TLS, &defaults.TLS), hasJSONBody: looksLikeJSON(spec.Body),
	}
	if h.hasJSONBody {
		h.headers[contentType] = expand.Parse("application/json")
	}
	for name, text := range spec.Headers {
		h.headers[http.CanonicalHeaderKey(name)] = expand.Parse(text)
	}
	return h
}

func looksLikeJSON(body string) bool {
	body = strings.TrimSpace(body)
	isObject := strings.HasPrefix(body, "{") && !strings.HasPrefix(body, "{{")
	return isObject || strings.HasPrefix(body, "[")
}

// build expands the request. A link, unless it is empty, replaces the path.
func (h httpTemplate) build(v expand.Variables, link string) (built httpclient.Request, _ error) {
	line, err := h.line.Expand(v.InURL())
	if err != nil {
		return built, err
	}
	method, path, _ := strings.Cut(line, " ")
	if link != "" {
		path, err = pathOf(link)
		if err != nil {
			return built, fmt.Errorf("next finds %.100q: %w", link, err)
		}
	}
	built.Method = method
	built.URL = h.origin(v) + strings.ReplaceAll(strings.TrimSpace(path), " ", "%20") // net/http escapes them only before the query
	built.Header = map[string]string{}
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

// pathOf drops the host of a link, so that a response cannot lead requests away from the node.
func pathOf(link string) (string, error) {
	u, err := url.Parse(link)
	if err != nil {
		return "", err
	}
	if !strings.HasPrefix(u.Path, "/") {
		return "", errors.New("it is neither a path nor a URL: insert it into the request as {{.Next}}")
	}
	return u.RequestURI(), nil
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
	if link != "" && r.Uses("Next", "Page", "Offset") { // the request selects its page itself
		link = ""
	}
	built, err := r.http.build(c.Variables, link)
	if err != nil {
		return Response{isUnseen: true}, err
	}
	built.Sent = c.Sent
	built.MaxAnswer = int64(limit) + 1
	built.IsRead = r.rules.isRead
	if r.http.usesTLS {
		built.TLS = func() (*tls.Config, error) { return t.TLS(c.Variables) }
	}
	got, err := t.HTTP.Do(ctx, built)
	if got.Code >= http.StatusMultipleChoices { // the status suffices
		err = nil
	} else if err := bounded.CheckSize(got.Body, limit); err != nil {
		return Response{Code: got.Code, Header: got.Header}, err
	}
	return Response{Code: got.Code, Header: got.Header, Text: string(got.Body), isUnseen: got.Unseen}, err
}
