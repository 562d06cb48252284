package server

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"chaosctl/server/internal/access"
	"chaosctl/server/internal/httpapi"
	"chaosctl/server/internal/mcp"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
)

// FeatureTiers returns the feature tiers of MCPConfig, the lowest first.
func FeatureTiers() []string { return []string{"keyword", "semantic", "smart", "autonomous"} }

// MCPConfig configures a server of the Model Context Protocol.
type MCPConfig struct {
	Tier          string // one of FeatureTiers
	AgentID       string // owner of all writes; empty for the client's id
	Anonymous     bool   // keep the host name out of agent ids
	Model         ModelConfig
	AnalyzeStored bool // let the model tag new memories and look for contradictions

	// Ready is called once clients can connect; nil for none. The address is nil for standard input and output.
	// The tier is the highest that works: without a language model that is "keyword".
	Ready func(address net.Addr, tier string)
}

func (m MCPConfig) effectiveTier(hasModel bool) string {
	switch {
	case !hasModel:
		return "keyword"
	case m.Tier == "autonomous":
		return m.Tier
	}
	return "smart"
}

// ServeMCP serves one client over a pair of streams until the input or ctx ends. It uses the storage fields, the webhooks
// and the logger of Config. The logger must not write to out.
func ServeMCP(ctx context.Context, c Config, m MCPConfig, in io.Reader, out io.Writer) error {
	return c.withMCP(ctx, m, nil, func(server *mcp.Server) error { return server.ServeStream(ctx, in, out) })
}

// withMCP calls a function with an MCP server. The server's background work outlives ctx until the function returns.
func (c Config) withMCP(ctx context.Context, m MCPConfig, address net.Addr, do func(*mcp.Server) error) error {
	c = c.withLogger()
	return WithDatabase(ctx, c, func(d *Database) error {
		webhooks := c.newWebhooks(d.Service)
		running, stop := context.WithCancel(context.WithoutCancel(ctx))
		var background sync.WaitGroup
		background.Go(func() { c.runWebhooks(running, d.Service, webhooks) })
		defer background.Wait()
		defer stop()
		options := mcp.Options{
			Version: service.Version, Tier: m.Tier, AgentID: m.AgentID, Identity: memory.NewIdentity(m.Anonymous),
			Model: m.Model.connect(ctx, c.Logger), ArchiveDeleted: !c.DiscardExpired, AnalyzeStored: m.AnalyzeStored, Logger: c.Logger,
		}
		if options.Model != nil {
			options.ModelName = m.Model.Name
		}
		if m.Ready != nil {
			m.Ready(address, m.effectiveTier(options.Model != nil))
		}
		return do(mcp.New(d.Service, options))
	})
}

// mcpShutdownGrace is how long open calls may take after the server is stopped.
const mcpShutdownGrace = 5 * time.Second

// ListenMCP serves agents over streamable HTTP on an address (host:port) until ctx ends, at the path /mcp. Clients
// send an API key in X-API-Key or as a bearer token. Without API keys the address must be a loopback address, and
// only the user of the server and root are admitted.
func ListenMCP(ctx context.Context, c Config, m MCPConfig, address string) error {
	c = c.withLogger()
	c.ShutdownGrace = mcpShutdownGrace
	c.Host, _, _ = net.SplitHostPort(address) // Listen reports an invalid address
	credentials, err := access.Load(c.Access, c.Logger)
	if err != nil {
		return err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer listener.Close() //nolint:errcheck // serveHTTP normally closes it first
	if credentials.IsOwnerOnly() && !isLoopback(listener.Addr()) {
		return fmt.Errorf("%s can be reached by other machines: set an API key, or use a loopback address", address)
	}
	return c.withMCP(ctx, m, listener.Addr(), func(server *mcp.Server) error {
		handler := server.HTTPHandler()
		routes := http.NewServeMux()
		routes.Handle("/mcp", httpapi.RequireOwner(credentials, credentials.Keys.RequireKey(withoutReadDeadline(handler))))
		closeStreams := context.AfterFunc(ctx, func() { _ = handler.Close() }) // otherwise event streams stay open
		defer closeStreams()
		return errors.Join(c.serveHTTP(ctx, listener, credentials, acceptBearerTokens(routes)), handler.Close())
	})
}

// withoutReadDeadline reads the whole request and then removes the read deadline. Without it the server would cut
// off event streams and slow calls of a language model.
func withoutReadDeadline(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, mcp.MaxMessageBytes))
		if err != nil {
			http.Error(w, "cannot read the request: "+err.Error(), http.StatusBadRequest)
			return
		}
		r.Body = io.NopCloser(bytes.NewReader(body))
		if err := http.NewResponseController(w).SetReadDeadline(time.Time{}); err != nil {
			http.Error(w, "cannot remove the read deadline: "+err.Error(), http.StatusInternalServerError)
			return
		}
		next.ServeHTTP(w, r)
	})
}

// acceptBearerTokens copies a bearer token to X-API-Key, because MCP clients cannot set that header.
func acceptBearerTokens(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
		if strings.EqualFold(scheme, "Bearer") {
			r.Header.Add("X-Api-Key", strings.TrimSpace(token))
		}
		next.ServeHTTP(w, r)
	})
}
