name: badger-replay
vars:
  version: {default: 1.6.0, values: [1.6.0, 1.6.1]}
node:
  command: badger-replay-{{.Vars.version}} {{.Dir}} {{.Address}}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
delete: {request: "DELETE /keys/{{.Key}}"}
read: {request: "GET /keys/{{.Key}}"}
read_all: {request: GET /keys}
defaults: {nodes: 1, max_recovery: 10s}
