name: pg-pool-release
vars:
  version: {default: 2.0.9, values: [2.0.9, 2.0.10]}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: pg-pool-release-{{.Vars.version}} postgres://postgres@{{.Roles.db.Address}}/postgres {{.Address}}
  db:
    system: postgres
    setup: psql --command "CREATE TABLE notes (id text PRIMARY KEY, text text)"
operations:
  save: {request: "PUT /notes/{{.Key}}", body: "note {{.Key}}"}
invariants:
  notes_are_kept: {each: save, request: "GET /notes/{{.Key}}", result: .text == "note " + $operation.key}
