name: store
node: {command: ./store, env: {DATA: "{{.Dir}}"}, port: 80}
defaults: {nodes: 1}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /keys}
