package custom

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"strconv"
	"strings"

	"chaosctl/cluster/httpclient"
	"chaosctl/internal/input/bounded"
)

const contentType = "Content-Type"

// send sends an operation once.
func (a *adapter) send(ctx context.Context, o *Operation, v variables, sent func()) (answer, error) {
	if o.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = withLimit(ctx, o.Timeout)
		defer cancel()
	}
	limit := bounded.MaxAnswer
	if o == a.service.ReadAll {
		limit = bounded.MaxPage
	}
	if o.Command != "" {
		cmd := a.service.command(o.Command, v)
		cmd.Dir = a.service.folder
		return capture(ctx, cmd, limit, runAsClient(sent))
	}
	origin, config := a.service.origin(o, v)
	request, err := expand(o.Request, v.inURL())
	if err != nil {
		return answer{unseen: true}, err
	}
	method, path, _ := strings.Cut(request, " ")
	if path, err = o.follow(path, v); err != nil {
		return answer{unseen: true}, err
	}
	path = strings.ReplaceAll(strings.TrimSpace(path), " ", "%20") // net/http escapes them only before the query
	header, err := o.header(v)
	if err != nil {
		return answer{unseen: true}, err
	}
	switch {
	case strings.HasPrefix(strings.ToLower(header[contentType]), "application/x-www-form-urlencoded"):
		v = v.inURL()
	case o.hasJSONBody():
		v = v.inJSON()
	}
	body, err := expand(o.Body, v)
	if err != nil {
		return answer{unseen: true}, err
	}
	got, err := a.client.Do(ctx, httpclient.Request{
		Method: method, URL: origin + path, TLS: config, Header: header, Body: []byte(body), Sent: sent, MaxAnswer: int64(limit) + 1,
		IsRead: o == a.service.Read || o == a.service.ReadAll,
	})
	if got.Code >= http.StatusMultipleChoices { // the status suffices
		err = nil
	} else if err := bounded.CheckSize(got.Body, limit); err != nil {
		return answer{code: got.Code}, err
	}
	return answer{code: got.Code, text: string(got.Body), unseen: got.Unseen}, err
}

// header returns the headers of a request by their canonical names.
func (o *Operation) header(v variables) (map[string]string, error) {
	header := map[string]string{}
	if o.hasJSONBody() {
		header[contentType] = "application/json"
	}
	for name, text := range o.Headers {
		value, err := expand(text, v)
		if err != nil {
			return nil, err
		}
		header[http.CanonicalHeaderKey(name)] = value
	}
	return header, nil
}

func (o *Operation) hasJSONBody() bool {
	body := strings.TrimSpace(o.Body)
	return strings.HasPrefix(body, "{") && !strings.HasPrefix(body, "{{") || strings.HasPrefix(body, "[")
}

// origin returns the beginning of the URL of a request, and its settings for HTTPS, if it uses that.
func (d *Definition) origin(o *Operation, v variables) (string, func() (*tls.Config, error)) {
	address := v.Address
	if port, ok := port(v.Ports, o.Port); ok {
		address = net.JoinHostPort(v.Host, strconv.Itoa(port))
	}
	if o.TLS == nil && d.TLS == nil || o.TLS != nil && !*o.TLS {
		return "http://" + address, nil
	}
	return "https://" + address, func() (*tls.Config, error) { return d.tlsConfig(v) }
}
