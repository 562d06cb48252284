name: node-redis-parser
vars:
  version: {default: 2.6.4, values: [2.6.4, 2.6.5]}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: node-redis-parser-{{.Vars.version}} redis://{{.Roles.db.Address}} {{.Address}}
    setup: {request: PUT /notes/welcome, body: "{{range 400}}Welcome.{{end}}"}
  db: {system: redis}
operations:
  save: {request: "PUT /notes/{{.Key}}", body: "note {{.Key}}"}
  view: {request: GET /notes/welcome, always: .text == "Welcome." * 400}
invariants:
  notes_are_kept: {each: save, request: "GET /notes/{{.Key}}", result: .text == "note " + $operation.key}
