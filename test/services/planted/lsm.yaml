name: lsm
vars:
  bug:
    default: none
    values: [none, wal_before_manifest, table_dir_sync, flush_skipped, partial_append, compaction_read_error, snapshot_merges, snapshot_resume]
  memtable: 16384 # lowered for tests, from 4 MiB
  backlog: 500 # lowered for tests, from 100,000
node:
  command: >-
    lsm -listen {{.Address}} -dir {{.Dir}} -id {{.Node}} -nodes {{.Nodes}}
    -memtable {{.Vars.memtable}} -backlog {{.Vars.backlog}} -bug {{.Vars.bug}}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}", not_leader: [421]}
delete: {request: "DELETE /keys/{{.Key}}", not_leader: [421]}
read: {request: "GET /keys/{{.Key}}"}
read_all: {request: GET /keys}
leader: {request: GET /status, result: .primary}
defaults: {nodes: 3, max_recovery: 10s}
