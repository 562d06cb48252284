name: life
vars: {shared: /nowhere}
node:
  ready_timeout: 60s
  user: 65534
  init: sh -c 'rm -rf {{.Vars.shared}}/keys; echo once >> init; echo init of {{.Name}}'
  command: python3 life.py {{.FirstStart}} {{.Vars.shared}} {{.Node}}
  form_cluster: {request: POST /formed/on}
  ready: {request: GET /state}
  setup:
    - GET /state
    - mkdir {{.Vars.shared}}/keys
write: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
read_all: {request: GET /keys}
guarantees: {durable: false}
defaults: {nodes: 2}
faults:
  busy:
    inject: POST /busy/on
    evidence: {request: GET /state, result: .busy}
    heal: POST /busy/off
