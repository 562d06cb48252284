package natsengine

import (
	"cmp"
	"errors"
	"slices"

	"github.com/nats-io/nats-server/v2/server"

	"chaosctl/runner/fleet"
)

// check refuses a configuration that would let strangers run programs on the workers.
func check(o *server.Options) error {
	hasUsers := o.Authorization != "" || o.Password != "" || len(o.Users)+len(o.Nkeys)+len(o.TrustedOperators) > 0
	hasRoutes := o.Cluster.Port != 0
	switch {
	case o.StoreDir == "":
		return errors.New("it needs a folder for its data: add jetstream { store_dir: FOLDER }")
	case !hasUsers && !o.TLSVerify || o.NoAuthUser != "":
		return errors.New("an engine needs credentials, even on loopback: add authorization { user: NAME, password: SECRET }")
	case !o.TLSVerify && slices.ContainsFunc(o.Users, func(u *server.User) bool { return u.Password == "" }):
		return errors.New("every user needs a password: check that its variable is not empty")
	case !fleet.IsLoopback(o.Host) && (o.TLSConfig == nil || o.AllowNonTLS):
		return errors.New("an engine beyond loopback needs TLS: add tls { cert_file: FILE, key_file: FILE }")
	case hasRoutes && o.Cluster.Password == "" && o.Cluster.TLSConfig == nil:
		return errors.New("a cluster needs credentials, even on loopback: add tls or authorization to cluster")
	case hasRoutes && !fleet.IsLoopback(o.Cluster.Host) && (o.Cluster.TLSConfig == nil || o.Cluster.TLSConfig.ClientCAs == nil && o.Cluster.Password == ""):
		return errors.New("a cluster beyond loopback needs TLS and credentials: add tls with ca_file to cluster")
	case o.HTTPPort+o.HTTPSPort != 0 && !fleet.IsLoopback(cmp.Or(o.HTTPHost, o.Host)):
		return errors.New("monitoring has no credentials, so it must stay on loopback: use http: \"127.0.0.1:8222\"")
	case o.Gateway.Port != 0 || o.LeafNode.Port != 0 || o.Websocket.Port != 0 || o.MQTT.Port != 0 || o.ProfPort != 0:
		return errors.New("it has no gateways, leaf nodes, WebSocket, MQTT or profiling: use nats-server for them")
	}
	return nil
}
