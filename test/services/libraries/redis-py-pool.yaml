name: redis-py-pool
vars:
  version: {default: 5.0.1, values: [5.0.1, 5.0.2]}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: redis-py-pool-{{.Vars.version}} redis://{{.Roles.db.Address}} {{.Address}}
    setup: {request: PUT /notes/welcome, body: Welcome}
  db: {system: redis}
operations:
  save: {request: "PUT /notes/{{.Key}}", body: "note {{.Key}}"}
  view: {request: GET /notes/welcome, always: .text == "Welcome"}
invariants:
  notes_are_kept: {each: save, request: "GET /notes/{{.Key}}", result: .text == "note " + $operation.key}
