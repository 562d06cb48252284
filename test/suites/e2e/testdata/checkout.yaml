name: checkout
vars:
  mode: {default: correct, values: [correct, new-key]}
roles:
  shop: {command: "python3 -S checkout.py shop {{.Roles.provider.Address}} {{.Vars.mode}}"}
  provider: {external: true, command: python3 -S checkout.py provider}
operations:
  order: {request: "PUT /orders/{{.Key}}", retries: 2}
invariants:
  charged_once: {at: provider, request: GET /summary, result: .twice == 0}
