name: mysql2-login
vars:
  version: {default: 3.23.2, values: [3.23.2, 3.23.3]}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: mysql2-login-{{.Vars.version}} mysql://root@{{.Roles.db.Address}}/app {{.Address}}
  db:
    system: mariadb
    setup: mariadb app --execute "CREATE TABLE notes (id varchar(200) PRIMARY KEY, text text)"
operations:
  save: {request: "PUT /notes/{{.Key}}", body: "note {{.Key}}"}
invariants:
  notes_are_kept: {each: save, request: "GET /notes/{{.Key}}", result: .text == "note " + $operation.key}
