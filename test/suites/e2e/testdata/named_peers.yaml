# tinyserver or the memory server, with host names instead of addresses.
name: named-peers
vars:
  program: tinyserver
  by: name
node:
  command: >-
    {{.Vars.program}} serve --host {{.Host}} --port 9000 --quorum-writes 2 --quorum-timeout-ms 200 --quorum-peers
    {{$hosts := .PeerHosts}}{{if eq .Vars.by "name"}}{{$hosts = .PeerNames}}{{end}}http://{{index $hosts 0}}:9000,http://{{index $hosts 1}}:9000
  ready_timeout: 60s
  port: 9000
  ports: {api: 9000}
  env:
    AI_MEMORY_DB: "{{.Dir}}/rows"
write:
  request: POST /api/v1/memories
  body: '{"title": "{{.Key}}", "content": "{{.Value}}"}'
  timeout: 500ms
read_all:
  request: GET /api/v1/sync/since?limit=10000
  result: .memories | map({(.title):.content}) | add // {}
