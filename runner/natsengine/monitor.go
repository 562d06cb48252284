package natsengine

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"path"
	"strconv"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"chaosctl/internal/network/owner"
)

const monitorHeaderTimeout = 10 * time.Second

// takeMonitorPort opens the monitoring port of a configuration, and removes it from there, because nats-server would admit every user
// of the host. It returns nil if there is none.
func takeMonitorPort(ctx context.Context, o *server.Options) (net.Listener, error) {
	port := cmp.Or(o.HTTPPort, o.HTTPSPort)
	isEncrypted := o.HTTPSPort != 0
	switch {
	case port == 0:
		return nil, nil
	case isEncrypted && (o.HTTPPort != 0 || o.TLSConfig == nil):
		return nil, errors.New("monitoring with https needs tls, and excludes http")
	}
	o.HTTPPort = 0
	o.HTTPSPort = 0
	address := net.JoinHostPort(cmp.Or(o.HTTPHost, o.Host), strconv.Itoa(max(port, 0))) // -1 means any free port
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("open the port for monitoring: %w", err)
	}
	if !isEncrypted {
		return listener, nil
	}
	config := o.TLSConfig.Clone()
	config.ClientAuth = tls.NoClientCert
	return tls.NewListener(listener, config), nil
}

// serveMonitor serves the monitoring pages to this user and root, until the listener is closed.
func serveMonitor(listener net.Listener, s *server.Server, basePath string) {
	pages := http.NewServeMux()
	for name, handle := range map[string]http.HandlerFunc{
		server.RootPath: s.HandleRoot, server.VarzPath: s.HandleVarz, server.ConnzPath: s.HandleConnz, server.RoutezPath: s.HandleRoutez,
		server.GatewayzPath: s.HandleGatewayz, server.LeafzPath: s.HandleLeafz, server.SubszPath: s.HandleSubsz,
		server.StackszPath: s.HandleStacksz, server.AccountzPath: s.HandleAccountz, server.AccountStatzPath: s.HandleAccountStatz,
		server.JszPath: s.HandleJsz, server.HealthzPath: s.HandleHealthz, server.IPQueuesPath: s.HandleIPQueuesz, server.RaftzPath: s.HandleRaftz,
	} {
		pages.HandleFunc(path.Join("/", basePath, name), handle)
	}
	restricted := owner.Restrict(pages, "only the user of the engine and root may monitor it")
	monitor := http.Server{Handler: restricted, ConnContext: owner.WithConn, ReadHeaderTimeout: monitorHeaderTimeout}
	_ = monitor.Serve(listener) // it always ends with an error
}
