package server

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"time"

	"chaosctl/internal/network/owner"
	"chaosctl/server/internal/access"
	"chaosctl/server/internal/httpapi"
)

const (
	headerTimeout = 10 * time.Second
	readTimeout   = time.Minute
	idleTimeout   = 2 * time.Minute
)

// serveHTTP serves until ctx ends. It then answers open requests within ShutdownGrace and cuts off the rest.
func (c Config) serveHTTP(ctx context.Context, listener net.Listener, credentials *access.Credentials, handler http.Handler) error {
	guard, err := httpapi.NewOriginGuard(c.AllowedOrigins, c.hostNames())
	if err != nil {
		return err
	}
	handler = guard.Handler(handler)
	var (
		requests    sync.WaitGroup
		connections connTracker
	)
	tlsConfig := credentials.ServerTLS()
	protocols := new(http.Protocols)
	protocols.SetHTTP1(true)
	protocols.SetHTTP2(tlsConfig != nil)
	protocols.SetUnencryptedHTTP2(tlsConfig == nil)
	server := &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			requests.Add(1)
			defer requests.Done()
			if err := credentials.VerifyClient(r.TLS); err != nil {
				w.Header().Set("Connection", "close")
				http.Error(w, err.Error(), http.StatusForbidden)
				return
			}
			handler.ServeHTTP(w, r)
		}),
		ConnContext:       owner.WithConn,
		ConnState:         connections.track,
		Protocols:         protocols,
		TLSConfig:         tlsConfig,
		ReadHeaderTimeout: headerTimeout,
		ReadTimeout:       readTimeout,
		IdleTimeout:       idleTimeout,
		ErrorLog:          slog.NewLogLogger(c.Logger.Handler(), slog.LevelWarn),
	}
	served := make(chan error, 1)
	go func() {
		if tlsConfig != nil {
			served <- server.ServeTLS(listener, "", "")
			return
		}
		served <- server.Serve(listener)
	}()

	select {
	case err := <-served:
		return fmt.Errorf("serve: %w", err)
	case <-ctx.Done():
	}
	c.Logger.Info("shutting down: finishing open requests")
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), c.ShutdownGrace)
	defer cancel()
	connections.closeUnused()
	err = server.Shutdown(grace)
	if errors.Is(err, context.DeadlineExceeded) {
		c.Logger.Warn(fmt.Sprintf("requests were still open after %v and are cut off", c.ShutdownGrace))
		err = server.Close()
	}
	if serveErr := <-served; err == nil && !errors.Is(serveErr, http.ErrServerClosed) {
		err = serveErr
	}
	requests.Wait()
	if err != nil {
		return fmt.Errorf("shut down: %w", err)
	}
	return nil
}
