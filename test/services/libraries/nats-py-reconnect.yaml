name: nats-py-reconnect
vars:
  version: {default: 0.11.2, values: [0.11.2, 0.11.4]}
roles:
  web:
    holds_data: false
    depends_on: [broker]
    command: nats-py-reconnect-{{.Vars.version}} web nats://{{.Roles.broker.Address}} {{.Address}}
  worker:
    serves: false
    port: none
    depends_on: [broker, db]
    command: nats-py-reconnect-{{.Vars.version}} worker nats://{{.Roles.broker.Address}} redis://{{.Roles.db.Address}}
  broker: {system: nats}
  db: {system: redis}
operations:
  save: {request: "PUT /notes/{{.Key}}", body: "note {{.Key}}"}
invariants:
  notes_are_kept: {each: save, request: "GET /notes/{{.Key}}", result: .text == "note " + $operation.key}
