name: store
node: {image: ./store.tar, port: 80}
defaults: {nodes: 1}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /keys}
