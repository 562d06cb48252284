package access

import (
	"context"
	"errors"
	"net"
	"net/http"
	"sync"

	"chaosctl/internal/sys/owner"
	"chaosctl/internal/sys/sandboxnet"
)

// NotOwnerMessage is the error for a request that IsForeign.
const NotOwnerMessage = "this server has no API key, so it admits only its own user and root on its machine: " +
	"to share it, start it with --api-key-file and send the key in X-API-Key"

// ownerCheckKey is the context key of a function that reports whether a connection belongs to the owner of the server.
type ownerCheckKey struct{}

// WithConnection is an http.Server's ConnContext. The kernel is asked for the user of a connection at most once.
func WithConnection(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, ownerCheckKey{}, sync.OnceValue(func() bool { return isWithinSandbox(conn) || owner.Admits(conn) }))
}

// isWithinSandbox reports whether a connection links two hosts of a sandbox of chaosctl. The kernel does not show the sockets of
// another host, but only the user of the sandbox can reach its network.
func isWithinSandbox(conn net.Conn) bool {
	local, _ := conn.LocalAddr().(*net.TCPAddr)
	remote, _ := conn.RemoteAddr().(*net.TCPAddr)
	return local != nil && remote != nil && !local.IP.Equal(remote.IP) && sandboxnet.Contains(local.IP) && sandboxnet.Contains(remote.IP)
}

// IsOwnerOnly reports whether the server asks its clients for neither a key nor a certificate.
func (c *Credentials) IsOwnerOnly() bool {
	return c.Keys.PeerKey() == "" && c.config.MTLSAllowlist == ""
}

// IsForeign reports whether a server that IsOwnerOnly must refuse a request, because it comes from another user or machine.
func (c *Credentials) IsForeign(r *http.Request) bool {
	if !c.IsOwnerOnly() || isPublic(r) {
		return false
	}
	isOwner, isKnown := r.Context().Value(ownerCheckKey{}).(func() bool)
	return !isKnown || !isOwner()
}

// AuthorizeSender returns why the sender of a request may not replicate to a server without peers. It needs the rights of a client.
func (c *Credentials) AuthorizeSender(r *http.Request) error {
	switch {
	case !c.Keys.Authorized(r):
		return errors.New("needs its API key: make that the first key of this node, or list all nodes in --quorum-peers there")
	case c.IsForeign(r):
		return errors.New("accepts other users and machines only with an API key: give both the same key, or list all nodes in --quorum-peers there")
	}
	return c.VerifyClient(r.TLS)
}
