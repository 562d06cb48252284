name: amqp-manager-backlog
vars:
  version: {default: 3.7.0, values: [3.7.0, 3.8.1]}
roles:
  web:
    holds_data: false
    depends_on: [db]
    command: amqp-manager-backlog-{{.Vars.version}} web postgres://postgres@{{.Roles.db.Address}}/postgres {{.Address}}
  relay:
    serves: false
    port: none
    depends_on: [db, broker]
    command: amqp-manager-backlog-{{.Vars.version}} relay postgres://postgres@{{.Roles.db.Address}}/postgres amqp://{{.Roles.broker.Address}}
  consumer:
    serves: false
    port: none
    depends_on: [db, broker]
    command: amqp-manager-backlog-{{.Vars.version}} consumer postgres://postgres@{{.Roles.db.Address}}/postgres amqp://{{.Roles.broker.Address}}
  db:
    system: postgres
    setup: psql --command "CREATE TABLE notes (id text PRIMARY KEY, text text, state text DEFAULT 'new'); CREATE INDEX ON notes (state)"
  broker: {system: rabbitmq}
operations:
  send: {request: "PUT /notes/{{.Key}}", body: "note {{.Key}}"}
invariants:
  notes_are_delivered: {each: send, request: "GET /notes/{{.Key}}", result: .state == "delivered"}
