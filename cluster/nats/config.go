package nats

import (
	"fmt"

	"chaosctl/cluster"
)

// replicaTag marks the nodes that hold the stream.
const replicaTag = "replica"

// replicaConfig keeps a direct get at the node that receives it. By default, any replica of the cluster may answer (NATS ADR-31),
// so that no reading would be of one node. Replication uses the system account and other subjects.
const replicaConfig = `server_tags: [%q]
cluster {
  listen: "%s:%s"
  permissions { export { deny: [%q] } }
}
`

// syncConfig is known since version 2.10.
const syncConfig = "jetstream { sync_interval: always }\n"

// pingConfig lets servers replace a dead route within 45 s, after two pings without a response. By default, that takes 90 s or
// more, which exceeds the allowance of the search.
const pingConfig = "ping_interval: \"15s\"\n"

// config returns the settings of a node that have no flag.
func (a *Adapter) config(n cluster.NodeConfig) (text []byte) {
	if len(n.Addresses) > 1 && n.Index < maxReplicas {
		text = fmt.Appendf(nil, replicaConfig, replicaTag, n.Address(), clusterPort, directGet)
	}
	if len(n.Addresses) > 1 {
		text = append(text, pingConfig...)
	}
	if a.syncsAlways {
		text = append(text, syncConfig...)
	}
	return text
}
