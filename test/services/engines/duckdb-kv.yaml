name: duckdb-kv
vars:
  version: {default: 2.0.1}
node:
  command: duckdb-kv-{{.Vars.version}} {{.Dir}} {{.Address}}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
delete: {request: "DELETE /keys/{{.Key}}"}
read: {request: "GET /keys/{{.Key}}"}
read_all: {request: GET /keys}
guarantees: {restart_after_disk_error: true}
defaults: {nodes: 1, max_recovery: 10s}
