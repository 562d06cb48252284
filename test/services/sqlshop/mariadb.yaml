# The shop with its worker inside the API. It has no invariant.
name: sqlshop
vars:
  bugs: {default: none}
  poll: {default: 100ms}
roles:
  api:
    command: sqlshop -engine mariadb -db {{.Roles.db.Address}} -listen {{.Address}} -poll {{.Vars.poll}} -bugs {{.Vars.bugs}}
    holds_data: false
    depends_on: [db]
  db: {system: mariadb}
operations:
  signup: POST /users/{{.Key}}
  deposit: POST /deposits/{{random 1 99}}
  plan: POST /plans/{{random 1 9}}
  order: POST /orders/{{.Key}}
  discard: ["POST /drafts/{{.Key}}", "DELETE /drafts/{{.Key}}"]
