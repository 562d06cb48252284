name: shop
vars: {provider: "", on_refusal: fail, orders: uploads, staging: /tmp}
node:
  command: python3 app.py
  init: sh -c 'echo init >>{{.Folder}}/notes || true'
  ready_timeout: 1m
  env:
    ADDRESS: "{{.Address}}"
    PROVIDER: "{{.Vars.provider}}"
    ON_REFUSAL: "{{.Vars.on_refusal}}"
    ORDERS: "{{or .Vars.orders .Dir}}"
    STAGING: "{{or .Vars.staging .Dir}}"
operations: {order: "PUT /{{.Key}}"}
invariants:
  stored: {request: GET /, result: ". as $orders | all($acked[]; .key | IN($orders[]))"}
  noted: {command: "sh -c 'echo invariant >>notes; echo true'", result: "."}
guarantees: {durable: false}
defaults: {writes: 20, concurrency: 2}
