name: postgres-js
vars:
  version: {default: 4.4.0}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: postgres-js-{{.Vars.version}} postgres://postgres@{{.Roles.db.Address}}/postgres?sslmode=disable {{.Address}}
    setup: {request: PUT /notes/welcome, body: Welcome}
  db:
    system: postgres
    setup: psql --command "CREATE TABLE notes (id text PRIMARY KEY, text text); CREATE TABLE revisions (id text)"
operations:
  save: {request: "PUT /notes/{{.Key}}", body: "note {{.Key}}"}
  view: {request: GET /notes/welcome, always: .text == "Welcome"}
  export: {request: "POST /exports/{{.Key}}", always: 'length == 5 and all(. == $request.key)'}
invariants:
  notes_are_kept: {each: save, request: "GET /notes/{{.Key}}", result: .text == "note " + $operation.key}
  atomic:
    at: db
    when: eventually
    command: psql -h {{.Host}} -p {{.Port}} -U postgres -Atc "SELECT (SELECT count(*) FROM notes) - (SELECT count(*) FROM revisions)"
    result: . == 0
defaults: {max_recovery: 15s}
