name: raftstore
vars:
  bug:
    default: none
    help: the planted bug
    values: [none, commit_behind_snapshot, overwritten_entries_return, read_without_quorum, reply_before_sync,
      restore_merges, snapshot_failure_unreported, snapshot_not_synced, torn_tail_fatal,
      accept_error_fatal, heartbeat_commits_unmatched, send_without_timeout, temporary_snapshot_loaded]
node:
  command: raftstore -id {{add .Node 1}} -members {{.Nodes}} -dir {{.Dir}} -bug {{.Vars.bug}}
  needs_peers: true
  ready: {request: GET /status}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}", not_leader: [421]}
delete: {request: "DELETE /keys/{{.Key}}", not_leader: [421]}
# A forwarded read can return any error that a proxy between the members makes up.
read: {request: "GET /keys/{{.Key}}", result: .value, not_leader: [421], not_found: [no such key], unknown: [404]}
read_all: {request: GET /keys}
leader: {request: GET /status, result: .leader}
guarantees: {consistency: linearizable, failover: true}
traffic: {http: true}
defaults: {nodes: 3, max_recovery: 10s}
