name: trusted-store
vars:
  habit: {default: correct, values: [correct, stays]}
roles:
  web: {holds_data: false, depends_on: [db], command: "python3 -S trusted_store.py {{.Roles.db.Address}} {{.Vars.habit}}"}
  db: {serves: false, trusted: true, command: "python3 -S read_only.py {{.Port}} correct"}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: GET /
