name: kv
node:
  command: python3 kv.py {{.Address}} {{.Dir}} {{.Peers}}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read: {request: "GET /keys/{{.Key}}"}
read_all: {request: GET /keys}
guarantees: {copies: 2}
defaults: {max_recovery: 30s}
