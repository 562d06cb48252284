vars: {bug: none}
node:
  command: python3 -S segments.py {{.Port}} {{.Vars.bug}}
  ready_timeout: 60s
write: {request: "PUT /{{.Key}}", body: "{{.Value}}", timeout: 10s}
read_all: {request: GET /}
guarantees: {copies: 1, synced: true}
defaults: {nodes: 1, writes: 60, cycles: 1}
