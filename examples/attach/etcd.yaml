# An etcd cluster that runs already: three members on this host, which differ by their ports. ./member.sh starts them.
name: running-etcd
attach:
  nodes:
    - address: 127.0.0.1:23790
    - address: 127.0.0.1:23791
    - address: 127.0.0.1:23792
  pid_file: "{{.Vars.data}}/{{.Node}}.pid"
  log: "{{.Vars.data}}/{{.Node}}.log"
  start: sh member.sh {{.Node}} {{.Vars.data}}
  health: {request: GET /health, result: '.health == "true"'}
  cleanup:
    request: POST /v3/kv/deleterange
    body: '{"key": "{{base64 .Prefix}}", "range_end": "{{base64 .Prefix "~"}}"}'
vars:
  data: {default: data, help: the folder that member.sh was given}
node:
  ready: {request: GET /health}

write:
  request: POST /v3/kv/put
  body: '{"key": "{{base64 .Key}}", "value": "{{base64 .Value}}"}'
  refused: [] # etcd may answer 408 to a write that takes effect
read:
  request: POST /v3/kv/range
  body: '{"key": "{{base64 .Key}}"}'
  ok: ['"kvs"']
  not_found: [200]
  result: .kvs[0].value | @base64d
read_all: # of this member's own copy, and only of the campaign's keys
  request: POST /v3/kv/range
  body: '{"key": "{{base64 .Prefix}}", "range_end": "{{base64 .Prefix "~"}}", "serializable": true}'
  result: '[.kvs[]? | {key: (.key | @base64d), value: (.value // "" | @base64d)}]'
delete:
  request: POST /v3/kv/deleterange
  body: '{"key": "{{base64 .Key}}"}'
  ok: ['"deleted"']
  not_found: [200]
  refused: []
leader:
  request: POST /v3/maintenance/status
  body: "{}"
  result: .leader == .header.member_id

guarantees: {failover: true, consistency: linearizable, stale_reads: true}
defaults:
  faults: [kill, "pause(for=1s)", "partition(for=2s)"]
  cycles: 3
  max_recovery: 15s
