name: go-redis-handshake
vars:
  version: {default: 9.7.1, values: [9.7.1, 9.7.3]}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: go-redis-handshake-{{.Vars.version}} redis://{{.Roles.db.Address}} {{.Address}}
    setup:
      - {request: PUT /notes/news, body: note news}
      - {request: PUT /notes/rules, body: note rules}
      - {request: PUT /notes/help, body: note help}
  db: {system: redis}
operations:
  save: {request: "PUT /notes/{{.Key}}", body: "note {{.Key}}"}
  view: {request: "GET /boards/news,rules,help", always: 'to_entries | all(.value == "note " + .key)'}
invariants:
  notes_are_kept: {each: save, request: "GET /notes/{{.Key}}", result: .text == "note " + $operation.key}
