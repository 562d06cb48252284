name: pogreb
vars:
  version: {default: 0.10.2}
node:
  command: pogreb-{{.Vars.version}} {{.Dir}} {{.Address}}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
delete: {request: "DELETE /keys/{{.Key}}"}
read: {request: "GET /keys/{{.Key}}"}
read_all: {request: GET /keys}
defaults: {nodes: 1, max_recovery: 10s}
