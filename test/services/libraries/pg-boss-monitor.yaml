name: pg-boss-monitor
vars:
  version: {default: 8.4.1, values: [8.4.1, 8.4.2]}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: pg-boss-monitor-{{.Vars.version}} postgres://postgres@{{.Roles.db.Address}}/postgres?sslmode=disable {{.Address}}
  worker:
    serves: false
    port: none
    depends_on: [db]
    command: pg-boss-monitor-{{.Vars.version}} postgres://postgres@{{.Roles.db.Address}}/postgres?sslmode=disable
  db:
    system: postgres
operations:
  submit: {request: POST /jobs, body: "text {{.Key}}", save: {id: .id}}
invariants:
  jobs_are_done: {each: submit, request: "GET /jobs/{{.Values.id}}", result: .state == "completed"}
defaults: {max_recovery: 20s}
