# A service that accepts only UUIDs as the ids of its documents.
name: uuid-keys
vars:
  synchronous: {default: FULL, values: [FULL, "OFF"], help: OFF responds without fsync}

node:
  command: python3 service.py {{.Host}} {{.Port}} {{.Vars.synchronous}}
write: {request: "PUT /documents/{{uuid .Key}}", body: "{{.Value}}"}
read: GET /documents/{{uuid .Key}}
