package nats

import (
	"fmt"
	"net"

	"chaosctl/cluster"
)

// replicaTag marks the nodes that hold the stream.
const replicaTag = "replica"

// replicaConfig keeps a direct get at the node that receives it. By default, any replica of the cluster may answer (NATS ADR-31),
// so that no reading would be of one node. Replication uses the system account and other subjects.
const replicaConfig = "permissions { export { deny: [%q] } }\n"

// tlsConfig admits only clients or routes with the certificate of the lab.
const tlsConfig = "tls { cert_file: %[1]q, key_file: %[1]q, ca_file: %[1]q, verify: true, timeout: 30 }\n"

// syncConfig is known since version 2.10.
const syncConfig = "jetstream { sync_interval: always }\n"

// pingConfig lets servers replace a dead route within 45 s, after two pings without a response. By default, that takes 90 s or
// more, which exceeds the allowance of the search.
const pingConfig = "ping_interval: \"15s\"\n"

// config returns the settings of a node that have no flag.
func (a *Adapter) config(n cluster.NodeConfig) (text []byte) {
	var ofRoutes string
	if n.Certificate != "" {
		ofRoutes = fmt.Sprintf(tlsConfig, n.Certificate)
		text = fmt.Appendf(text, tlsConfig+"client_advertise: %[2]q\n", n.Certificate, client(n))
	}
	if len(n.Addresses) > 1 && n.Index < maxReplicas {
		ofRoutes += fmt.Sprintf(replicaConfig, directGet)
		text = fmt.Appendf(text, "server_tags: [%q]\n", replicaTag)
	}
	if len(n.Addresses) > 1 {
		text = fmt.Appendf(text, "cluster {\nlisten: %q\n%s}\n", net.JoinHostPort(n.Address(), clusterPort), ofRoutes)
		text = append(text, pingConfig...)
	}
	if a.syncsAlways {
		text = append(text, syncConfig...)
	}
	return text
}
