package access

import (
	"errors"
	"net"
	"net/http"

	"chaosctl/internal/network/owner"
	"chaosctl/internal/network/sandboxnet"
)

// NotOwnerMessage is the error for a request that IsForeign.
const NotOwnerMessage = "this server has no API key, so it admits only its own user and root on its machine: " +
	"to share it, start it with --api-key-file and send the key in X-API-Key"

// isWithinSandbox reports whether a request comes from another host of a sandbox of chaosctl. The kernel does not show the sockets of
// another host, but only the user of the sandbox can reach its network.
func isWithinSandbox(r *http.Request) bool {
	local, isTCP := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	host, _, _ := net.SplitHostPort(r.RemoteAddr) // an invalid address is in no sandbox
	remote := net.ParseIP(host)
	return isTCP && !local.IP.Equal(remote) && sandboxnet.Contains(local.IP) && sandboxnet.Contains(remote)
}

// IsOwnerOnly reports whether the server asks its clients for neither a key nor a certificate.
func (c *Credentials) IsOwnerOnly() bool {
	return c.Keys.PeerKey() == "" && c.config.MTLSAllowlist == ""
}

// IsForeign reports whether a server that IsOwnerOnly must refuse a request, because it comes from another user or machine.
func (c *Credentials) IsForeign(r *http.Request) bool {
	return c.IsOwnerOnly() && !isPublic(r) && !isWithinSandbox(r) && !owner.AdmitsRequest(r)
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
