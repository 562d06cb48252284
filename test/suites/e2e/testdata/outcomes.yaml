vars: {bug: none}
node:
  command: python3 -S outcomes.py {{.Port}} {{.Vars.bug}}
  ready_timeout: 60s
write: {request: "PUT /{{.Key}}", body: "{{.Value}}", timeout: 10s}
read_all: {request: GET /}
guarantees: {copies: 1}
defaults: {nodes: 1, writes: 40, cycles: 1}
