name: payments
vars:
  mode: {default: correct, values: [correct, blind]}
roles:
  shop: {command: "python3 -S payments.py {{.Address}} {{.Roles.provider.Address}} {{.Roles.mail.Address}} {{.Vars.mode}}"}
  provider: {external: true, command: "python3 -S payments.py {{.Address}}"}
  mail: {system: smtp}
guarantees: {durable: false}
operations:
  order: {request: "PUT /orders/{{.Key}}", timeout: 20s}
