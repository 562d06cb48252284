package openapi

import (
	"net/http"

	"chaosctl/server/internal/service"
)

func cluster() resource {
	return resource{
		routes: []route{
			{
				method: http.MethodGet, path: "/api/v1/cluster", id: "cluster", tag: tagNodes,
				summary:   "Get the status of this node and its peers",
				responses: []response{{http.StatusOK, "Cluster", "The cluster as seen by this node."}},
			},
			{
				method: http.MethodPost, path: "/api/v1/cluster", id: "clusterAction", tag: tagNodes,
				summary: "Get the status of this node and its peers by an action",
				description: "The actions list and status return the same response as GET. The server rejects join and leave, " +
					"because the members of a cluster are fixed when a server starts.",
				body: ref("ClusterRequest"), bodyOptional: true,
				responses: []response{{http.StatusOK, "Cluster", "The cluster as seen by this node."}},
			},
		},
		schemas: map[string]*Schema{
			"ClusterRequest": object("",
				optional("action", enum("", []string{"list", "status", "join", "leave"}).defaultsTo("status").nullable())),
			"NodeStatus": enum("", []string{service.NodeHealthy, service.NodeDegraded, service.NodeUnreachable}),
			"ClusterNode": object("A node of the cluster.",
				required("agent_id", text("")),
				required("endpoint", text("")),
				required("last_seen_at", text("").nullable()),
				required("status", ref("NodeStatus"))),
			"Cluster": object("This node and its peers.",
				required("self", ref("ClusterNode")),
				required("peers", list(ref("ClusterPeer"), "")),
				optional("replication", ref("ReplicationStatus").describe("Absent if the node has no peers."))),
			"ClusterPeer": object("A peer as seen by this node.",
				required("agent_id", text("")),
				required("endpoint", text("")),
				required("last_seen_at", text("").nullable()),
				required("status", ref("NodeStatus")),
				optional("lag_rows", count("Changes that the peer may not have.")),
				optional("lag_seconds", number("How long the peer has lacked changes.")),
				optional("round_trip_seconds", number("The longest recent round trip.")),
				optional("clock_ahead_seconds", number("Difference between the peer's clock and this node's.")),
				optional("last_compared_at", timestamp("When all rows were compared with the peer's.")),
				optional("problem", text("Why there is no connection."))),
			"QuarantinedRow": object("A change of another node that this node cannot store.",
				required("kind", text("")),
				required("namespace", text("")),
				required("name", text("The title of a memory, or the key of another row.")),
				required("reason", text(""))),
			"ReplicationStatus": object("The state of replication on this node.",
				required("quorum_writes", count("Nodes that must have a write, this one included.")),
				required("waiting_writes", count("")),
				required("undone_writes", count("Refused writes that were undone.")),
				required("repaired_rows", count("Rows that a comparison found missing on a peer.")),
				required("rejected_connections", count("Connections of nodes that are no peers.")),
				required("clock_offset_seconds", number("Time that this node adds to its clock to follow the cluster.")),
				required("clock_is_reliable", boolean("The clocks of most nodes agree. If not, expired memories are not removed.")),
				required("is_joining", boolean("The database is new or restored, and has not caught up with all peers yet.")),
				required("quarantined_rows", count("")),
				required("quarantined", list(ref("QuarantinedRow"), "The first quarantined rows."))),
		},
	}
}
