name: parcels
vars: {bug: none}
roles:
  web:
    command: python3 -S parcels.py web {{.Port}} {{.Roles.depot.Address}} {{.Vars.bug}}
    holds_data: false
    depends_on: [depot]
    ready_timeout: 60s
  depot: {command: "python3 -S parcels.py depot {{.Port}}", serves: false, ready_timeout: 60s}
operations: {order: "PUT /orders/{{.Key}}"}
invariants:
  shipped: {each: order, at: depot, request: "GET /parcels/{{.Key}}", result: '. == "shipped"'}
