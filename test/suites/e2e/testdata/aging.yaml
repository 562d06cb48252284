node:
  command: python3 aging.py {{.Port}}
  ready_timeout: 60s
write: {request: "PUT /{{.Key}}", body: "{{.Value}}", timeout: 30s}
read_all: {request: GET /}
defaults: {nodes: 1, writes: 16, reuse: 5}
