# The shop with a worker of its own. It has no invariant.
name: sqlshop
vars:
  bugs: {default: none}
  poll: {default: 100ms}
roles:
  api:
    command: sqlshop -engine postgres -db {{.Roles.db.Address}} -listen {{.Address}} -bugs {{.Vars.bugs}}
    holds_data: false
    depends_on: [db]
  worker:
    command: sqlshop -engine postgres -db {{.Roles.db.Address}} -poll {{.Vars.poll}} -bugs {{.Vars.bugs}}
    serves: false
    port: none
    depends_on: [api]
  db: {system: postgres}
operations:
  signup: POST /users/{{.Key}}
  deposit: POST /deposits/{{random 1 99}}
  plan: POST /plans/{{random 1 9}}
  order: POST /orders/{{.Key}}
  discard: ["POST /drafts/{{.Key}}", "DELETE /drafts/{{.Key}}"]
