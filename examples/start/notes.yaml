name: notes
node:
  command: python3 notes.py {{.Address}} {{.Dir}}
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read: {request: "GET /keys/{{.Key}}"}
