name: nedb-load
vars:
  version: {default: 0.8.9, values: [0.8.9, 0.8.13]}
node:
  command: nedb-load-{{.Vars.version}} {{.Dir}} {{.Address}}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
delete: {request: "DELETE /keys/{{.Key}}"}
read: {request: "GET /keys/{{.Key}}"}
read_all: {request: GET /keys}
guarantees: {synced: false}
defaults: {nodes: 1, max_recovery: 10s}
