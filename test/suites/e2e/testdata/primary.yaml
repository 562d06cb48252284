name: primary
node:
  ready_timeout: 60s
  command: python3 primary.py {{.Address}} {{.Nodes}} {{.Dir}}
write:
  request: PUT /keys/{{.Key}}
  body: "{{.Value}}"
  not_leader: [421]
read_all:
  request: GET /keys
leader:
  request: GET /primary
