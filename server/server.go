// Package server runs the memory server: a replicated store of memories for AI agents, wire-compatible with
// ai-memory 0.6.0. It assembles the parts from the internal packages.
package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"chaosctl/server/internal/access"
	"chaosctl/server/internal/httpapi"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/service"
	"chaosctl/server/internal/store/postgres"
)

// Serve runs a server until ctx ends. It calls ready, if not nil, with the address it listens on. It then shuts down
// gracefully and returns nil.
func Serve(ctx context.Context, c Config, ready func(net.Addr)) error {
	return ServeWithInterceptors(ctx, c, Interceptors{}, ready)
}

// ServeWithInterceptors is Serve with wrapped parts.
func ServeWithInterceptors(ctx context.Context, c Config, interceptors Interceptors, ready func(net.Addr)) (err error) {
	c = c.withLogger()
	if err := c.Validate(); err != nil {
		return err
	}
	if _, err := netip.ParseAddr(c.Host); err != nil && c.Access.UsesTLS() {
		return fmt.Errorf("with TLS the host must be an IP address, not %q", c.Host)
	}
	credentials, err := access.Load(c.Access, c.Logger)
	if err != nil {
		return err
	}
	var driver clusterDriver
	opened, err := openStore(ctx, c.DB, func() time.Time { return driver.now() }) //nolint:gocritic // driver is set below
	if err != nil {
		return err
	}
	database := interceptors.wrapStore(opened)
	defer func() { err = errors.Join(err, closeStore(database, c.DB)) }()

	if driver, err = c.newDriver(database, interceptors, credentials); err != nil {
		return err
	}
	clock := memory.NewClock(driver.now)
	var replication service.Replication // stays a nil interface without peers
	if driver.hasPeers() {
		replication = interceptors.wrapReplication(driver)
	}
	memories := service.New(database, clock, replication, c.serviceOptions(), c.Logger)
	driver.observe(database, memories, clock)
	api := httpapi.RequireOwner(credentials, httpapi.New(memories, &credentials.Keys, c.Logger))

	var listening net.ListenConfig
	listening.SetMultipathTCP(false) // it slows down every new connection, also of clients without it
	listener, err := listening.Listen(ctx, "tcp", c.address())
	if err != nil {
		return err
	}
	webhooks := c.newWebhooks(memories)
	c.Logger.Info("database: " + postgres.Redact(c.DB))
	c.logAddress(listener.Addr(), credentials)
	if ready != nil {
		ready(listener.Addr())
	}

	// Background work outlives ctx, because open requests may wait for replication during the shutdown.
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	var background sync.WaitGroup
	if driver.Driver != nil {
		background.Go(func() { driver.Run(running) })
		background.Go(func() { memories.ReactToChanges(running) })
	}
	background.Go(func() { c.runWebhooks(running, memories, webhooks) })
	background.Go(func() { c.runMaintenance(running, memories) })
	background.Go(func() { credentials.Watch(running, c.ReloadSignals) })
	err = c.serveHTTP(ctx, listener, credentials, routePeers(c.peerHandler(ctx, driver, database, credentials), api))
	stop()
	background.Wait()
	return err
}

func (c Config) logAddress(address net.Addr, credentials *access.Credentials) {
	scheme := "http"
	if c.Access.UsesTLS() {
		scheme = "https"
	}
	c.Logger.Info(fmt.Sprintf("ai-memory listening on %s://%s", scheme, address))
	switch {
	case isLoopback(address):
	case credentials.IsOwnerOnly():
		c.Logger.Warn("clients of other users and machines get status 403: to admit them, set an API key (--api-key-file)")
	case !c.Access.UsesTLS():
		c.Logger.Warn("this address can be reached from other machines, and TLS is off (--tls-cert)")
	}
}

func isLoopback(address net.Addr) bool {
	tcp, ok := address.(*net.TCPAddr)
	return ok && tcp.IP.IsLoopback()
}
