name: pgx-no-rows
vars:
  version: {default: 5.0.3, values: [5.0.3, 5.0.4]}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: pgx-no-rows-{{.Vars.version}} postgres://postgres@{{.Roles.db.Address}}/postgres?sslmode=disable {{.Address}}
    setup: {request: PUT /notes/welcome, body: Welcome}
  db:
    system: postgres
    setup: psql --command "CREATE TABLE notes (id text PRIMARY KEY, text text)"
operations:
  save: {request: "PUT /notes/{{.Key}}", body: "note {{.Key}}"}
  view: {request: GET /notes/welcome, always: .text == "Welcome"}
invariants:
  notes_are_kept: {each: save, request: "GET /notes/{{.Key}}", result: .text == "note " + $operation.key}
defaults: {max_recovery: 20s} # pgx takes up to 15 s to close a connection
