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

# Commands run without a shell. {{.Key}} and {{.Value}} need no quotes.
write:
  command: curl -sS --fail-with-body -X PUT --data-binary {{.Value}} http://{{.Address}}/keys/{{.Key}}
  # What exit codes mean, or words in the output. After any other one, the write may have taken effect.
  ok: [0]
  refused: [7]    # curl could not connect

read:
  command: curl -sS --fail-with-body http://{{.Address}}/keys/{{.Key}}
  not_found: ["error: 404"]    # words in the output; a number would be an exit code

# An object with all values by key, or a list of objects with key and value. Remove it if there is no such command.
# Each key is then read by a process of its own, which takes longer: run campaigns with fewer --writes.
read_all:
  command: curl -sS --fail-with-body http://{{.Address}}/keys

delete:
  command: curl -sS --fail-with-body -X DELETE http://{{.Address}}/keys/{{.Key}}
  refused: [7]
  not_found: ["error: 404"]

# What your service guarantees. A campaign fails if it breaks a guarantee.
guarantees:
  copies: 2                # nodes that have a write when it is acknowledged
  synced: true             # on their disks, so that it survives a power cut
  catches_up: true         # a node that was away gets what it missed
  failover: false          # true if the others accept writes when any node is killed
  consistency: eventual    # or linearizable

# If the service may take more than 5 seconds to recover from a fault, such as for an election:
# defaults: {max_recovery: 30s}
