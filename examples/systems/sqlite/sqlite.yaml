# SQLite as a library. host.py loads it into a process that faults can kill.
name: sqlite
vars:
  synchronous: {default: FULL, values: ["OFF", NORMAL, FULL], help: PRAGMA synchronous}

node:
  command: python3 host.py {{.Address}} {{.Vars.synchronous}}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
delete: DELETE /{{.Key}}
read_all: GET /
