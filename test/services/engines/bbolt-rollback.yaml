name: bbolt-rollback
vars:
  version: {default: 1.3.2, values: [1.3.2, 1.3.3]}
node:
  command: bbolt-rollback-{{.Vars.version}} {{.Dir}} {{.Address}}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
delete: {request: "DELETE /keys/{{.Key}}"}
read: {request: "GET /keys/{{.Key}}"}
read_all: {request: GET /keys}
defaults: {nodes: 1, max_recovery: 10s}
