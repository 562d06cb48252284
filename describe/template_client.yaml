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

# This program sends all requests through the client library of your service. It runs outside the nodes, so no fault stops it.
client:
  command: [[.ClientCommand]]
  timeout: 2s    # after it, the outcome of a request is unknown

# What your service guarantees. A campaign fails if it breaks a guarantee.
guarantees:
  copies: 2                # nodes that have a write when it is acknowledged
  synced: true             # on their disks, so that it survives a power cut
  catches_up: true         # a node that was away gets what it missed
  failover: false          # true if the others accept writes when any node is killed
  consistency: eventual    # or linearizable

# If the service may take more than 5 seconds to recover from a fault, such as for an election:
# defaults: {max_recovery: 30s}
