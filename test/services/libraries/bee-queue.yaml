name: bee-queue
vars:
  version: {default: 2.0.0}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: bee-queue-{{.Vars.version}} redis://{{.Roles.db.Address}} {{.Address}}
  worker:
    serves: false
    port: none
    restarts: true
    depends_on: [db]
    command: bee-queue-{{.Vars.version}} redis://{{.Roles.db.Address}}
  db: {system: redis}
operations:
  submit: {request: "PUT /jobs/{{.Key}}", body: "text {{.Key}}"}
invariants:
  jobs_are_done: {each: submit, request: "GET /jobs/{{.Key}}", result: .state == "succeeded"}
defaults: {max_recovery: 20s}
