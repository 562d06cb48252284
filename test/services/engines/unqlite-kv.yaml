name: unqlite-kv
vars:
  version: {default: 1.2.0}
node:
  command: unqlite-kv-{{.Vars.version}} {{.Dir}} {{.Address}}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
delete: {request: "DELETE /keys/{{.Key}}"}
read: {request: "GET /keys/{{.Key}}"}
read_all: {request: GET /keys}
defaults: {nodes: 1, max_recovery: 10s}
