name: goleveldb-manifest
vars:
  version: {default: 1.0.1-0.20200815110645-5c35d600f0ca, values: [1.0.1-0.20200815110645-5c35d600f0ca, 1.0.1-0.20210819022825-2ae1ddf74ef7]}
node:
  command: goleveldb-manifest-{{.Vars.version}} {{.Dir}} {{.Address}}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
delete: {request: "DELETE /keys/{{.Key}}"}
read: {request: "GET /keys/{{.Key}}"}
read_all: {request: GET /keys}
defaults: {nodes: 1, max_recovery: 10s}
