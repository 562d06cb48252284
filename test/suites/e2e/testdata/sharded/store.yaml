placement: sharded
vars: {copies: "2"}
node: {command: "python3 store.py {{.Node}} {{.Nodes}} {{.Vars.copies}}", ready_timeout: 2m}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}", timeout: 30s}
delete: {request: "DELETE /keys/{{.Key}}"}
read_all: {request: GET /keys}
guarantees: {copies: 2}
defaults: {nodes: 4, parallel: 1}
