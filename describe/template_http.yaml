# How chaosctl starts, uses and judges your service. Try it: chaosctl check-system [[.File]]
# docs/reference/keys.md lists all keys. These words stand for values:
#   {{.Address}} host and port of a node      {{.Peers}} addresses of the other nodes, with commas
#   {{.Host}} {{.Port}} {{.Name}} {{.Node}}   {{.Dir}} the data folder of a node
name: [[.Name]]

node:
  # The command that starts a node. It must stay in the foreground. Files are found next to this one.
  command: [[.Command]]
  port: [[.Port]]
  # If a node needs others to become ready, or to answer reads:
  # needs_peers: true
  # If a start may take more than 10 seconds:
  # ready_timeout: 1m
[[- if .HasHealth]]
  # The node is ready when this request succeeds. Without it, the node is ready when its port is open.
  ready:
    request: GET /health
[[- end]]

# Requests have a method and a path. {{.Key}} and {{.Value}} are escaped as necessary.
write:
  request: PUT /keys/{{.Key}}
  body: "{{.Value}}"
  # What responses mean: status codes, or words in the response. Any other response means that the write may have taken effect.
  ok: [2xx]
  refused: [4xx]

read:
  request: GET /keys/{{.Key}}
  not_found: [404]
  # If the response is JSON, a jq program finds the value:
  # result: .value

# An object with all values by key, or a list of objects with key and value. Remove it if there is no such request;
# the search then uses a lighter load.
read_all:
  request: GET /keys

delete:
  request: DELETE /keys/{{.Key}}

# If only one node accepts writes, tell clients how to find it:
# leader:
#   request: GET /leader

# What your service guarantees. A campaign fails if it breaks a guarantee.
guarantees:
  copies: 2                # nodes that have a write when it is acknowledged
  synced: true             # on their disks, so that it survives a power cut
  catches_up: true         # a node that was away gets what it missed
  failover: false          # true if the others accept writes when any node is killed
  consistency: eventual    # or linearizable

# If the service may take more than 5 seconds to recover from a fault, such as for an election:
# defaults: {max_recovery: 30s}
