compose: compose.yaml
roles:
  my-app: {serves: true}
  node0: {holds_data: true}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /}
defaults: {max_recovery: 30s}
