name: bullmq-watchdog
vars:
  version: {default: 6.3.2, values: [6.3.2, 6.3.3]}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: bullmq-watchdog-{{.Vars.version}} redis://{{.Roles.db.Address}} {{.Address}}
  worker:
    serves: false
    port: none
    depends_on: [db]
    command: bullmq-watchdog-{{.Vars.version}} redis://{{.Roles.db.Address}}
  db: {system: redis}
operations:
  submit: {request: "PUT /jobs/{{.Key}}", body: "text {{.Key}}"}
invariants:
  jobs_are_done: {each: submit, request: "GET /jobs/{{.Key}}", result: .state == "completed"}
defaults: {max_recovery: 20s}
