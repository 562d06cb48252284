package server

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"strings"
	"time"

	"chaosctl/server/internal/access"
	"chaosctl/server/internal/memory"
	"chaosctl/server/internal/replication"
	"chaosctl/server/internal/replication/transport"
	"chaosctl/server/internal/service"
	"chaosctl/server/internal/store"
)

// clusterDriver connects a server to its peers. Without peers and without a cluster secret, it has no Driver and does
// nothing.
type clusterDriver struct {
	*transport.Driver
	peers []string
	start replication.Start
}

func (c Config) newDriver(database store.Store, interceptors Interceptors, credentials *access.Credentials) (clusterDriver, error) {
	peers, err := c.peers()
	if err != nil || len(peers) == 0 && len(credentials.ClusterSecrets()) == 0 {
		return clusterDriver{}, err
	}
	d := clusterDriver{peers: peers}
	if d.start, err = database.Start(rand.Uint64()); err != nil {
		return d, fmt.Errorf("start replication: %w", err)
	}
	d.Driver = transport.New(transport.Options{
		Peers: peers, Writes: c.QuorumWrites, Timeout: c.QuorumTimeout, Cluster: c.ClusterID, Secrets: credentials.ClusterSecrets,
		TLS: credentials.PeerTLS(), APIKey: credentials.Keys.PeerKey, Logger: c.Logger,
		Clock: interceptors.Clock, Send: interceptors.Send, Receive: interceptors.Receive,
	}, database, d.start)
	if len(peers) > 0 {
		c.Logger.Info(fmt.Sprintf("federation enabled: W=%d over %d peer(s), timeout %dms", d.Needed(), len(peers), c.QuorumTimeout.Milliseconds()))
		c.warnOfMinorityQuorum(len(peers) + 1)
	}
	return d, nil
}

func (c Config) warnOfMinorityQuorum(nodes int) {
	if majority := nodes/2 + 1; c.QuorumWrites < majority {
		c.Logger.Warn(fmt.Sprintf("the write quorum of %d is below a majority of the %d nodes, so acknowledged updates can be lost: use --quorum-writes %d",
			c.QuorumWrites, nodes, majority))
	}
}

func (d clusterDriver) hasPeers() bool { return len(d.peers) > 0 }

// now returns the time of the cluster.
func (d clusterDriver) now() time.Time {
	if d.Driver == nil {
		return time.Now()
	}
	now, _ := d.Now()
	return now
}

// observe must be called before the first write.
func (d clusterDriver) observe(database store.Store, memories *service.Service, clock *memory.Clock) {
	if d.Driver != nil {
		clock.Observe(time.Unix(0, d.start.Clock))
		database.Observe(memories.Observe(d.Driver))
	}
}

// peerHandler serves the routes between nodes. Without a driver, it serves them as a standalone server, until ctx ends.
func (c Config) peerHandler(ctx context.Context, d clusterDriver, database store.Store, credentials *access.Credentials) http.Handler {
	if d.Driver != nil {
		return d.Handler()
	}
	return transport.Standalone{Store: database, Cluster: c.ClusterID, Authorize: credentials.AuthorizeSender, Logger: c.Logger}.Handler(ctx)
}

// routePeers separates the requests of peers, which have their own access control, from all others.
func routePeers(peers, other http.Handler) http.Handler {
	other = transport.RefuseFallback(other)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasPrefix(r.URL.Path, transport.PathPrefix) {
			peers.ServeHTTP(w, r)
			return
		}
		other.ServeHTTP(w, r)
	})
}
