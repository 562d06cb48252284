// Package mailserver is the server behind "system: smtp". It accepts every mail and every login, delivers nothing, and lists what it has
// received over HTTP. It keeps that in memory, which is enough because no fault can end an external role.
package mailserver

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/emersion/go-smtp"
	"golang.org/x/sync/errgroup"

	"chaosctl/cluster"
	"chaosctl/internal/network/keyring"
)

const (
	domain = "mail.test"
	// maxMailSize is the limit of the large providers.
	maxMailSize = 25 << 20
)

// Program returns the child process that runs the server. Its arguments are the addresses for SMTP and for HTTP, and "true" if it
// offers STARTTLS. An address without a colon is the path of a Unix socket.
func Program() cluster.Program {
	return cluster.Program{Name: "mail-server", Main: func(ctx context.Context, args []string, _ io.Reader, _ io.Writer) error {
		if len(args) != 3 {
			return errors.New("give the addresses for SMTP and HTTP, and true or false for STARTTLS")
		}
		queries, err := listen(ctx, args[1]) // first, because the node counts as ready once the other one is open
		if err != nil {
			return err
		}
		mails, err := listen(ctx, args[0])
		if err != nil {
			return errors.Join(err, queries.Close())
		}
		return serve(ctx, mails, queries, args[2] == "true")
	}}
}

func listen(ctx context.Context, address string) (net.Listener, error) {
	network := "unix"
	if strings.Contains(address, ":") {
		network = "tcp"
	}
	return new(net.ListenConfig).Listen(ctx, network, address)
}

// serve returns nil when ctx ends.
func serve(ctx context.Context, mails, queries net.Listener, offersTLS bool) (err error) {
	box := &mailbox{}
	server := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &session{box: box}, nil }))
	server.Domain = domain
	server.AllowInsecureAuth = true
	server.EnableSMTPUTF8 = true
	server.MaxMessageBytes = maxMailSize
	server.MaxLineLength = maxMailSize // real providers tolerate the long lines of generated HTML
	if offersTLS {
		if server.TLSConfig, err = untrustedTLS(); err != nil {
			return err
		}
	}
	routes := http.NewServeMux()
	routes.HandleFunc("GET /messages", box.list)
	group, serving := errgroup.WithContext(ctx)
	group.Go(func() error { return server.Serve(mails) })
	group.Go(func() error { return http.Serve(queries, routes) })
	<-serving.Done()
	_ = mails.Close()
	_ = queries.Close()
	if err := group.Wait(); ctx.Err() == nil {
		return err
	}
	return nil
}

// untrustedTLS has a certificate of an authority that no client knows. The proxy replaces it with one that they trust.
func untrustedTLS() (*tls.Config, error) {
	keys, err := keyring.New(nil)
	if err != nil {
		return nil, err
	}
	certificate, err := keys.Issue(domain)
	if err != nil {
		return nil, err
	}
	return &tls.Config{Certificates: []tls.Certificate{*certificate}}, nil
}
