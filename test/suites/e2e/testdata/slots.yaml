vars: {habit: careful}
node:
  command: python3 slots.py {{.Port}} {{.Vars.habit}}
  ready_timeout: 60s
write: {request: "PUT /{{.Key}}", body: "{{.Value}}", timeout: 3s}
read_all: {request: GET /}
guarantees: {copies: 1, synced: true, detects_corruption: true}
defaults: {nodes: 1, writes: 60, cycles: 1}
