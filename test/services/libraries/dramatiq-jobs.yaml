name: dramatiq-jobs
vars:
  version: {default: 2.2.1}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: dramatiq-jobs-{{.Vars.version}} redis://{{.Roles.db.Address}} {{.Address}}
  worker:
    serves: false
    port: none
    restarts: true
    depends_on: [db]
    command: dramatiq-jobs-{{.Vars.version}} redis://{{.Roles.db.Address}}
  db: {system: redis}
operations:
  submit: {request: "PUT /notes/{{.Key}}", body: "text {{.Key}}"}
invariants:
  jobs_are_done: {each: submit, request: "GET /notes/{{.Key}}", result: .text == "complete"}
defaults: {max_recovery: 20s}
