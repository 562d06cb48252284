compose: compose.yaml
vars:
  bug: {default: none, values: [none, retry, split, early_ack]}
  app_image: ./app.tar
  db_image: ./db.tar
roles:
  web: {serves: true}
  db: {holds_data: true}
operations:
  order: {request: "PUT /orders/{{.Key}}", body: '{"amount": {{random 0 9}}}', retries: 3}
invariants:
  money_is_conserved: {request: GET /audit, result: .total == 1000000}
  charged_once: {request: GET /audit, result: .overcharged == 0}
  all_orders_paid: {request: GET /audit, result: .unpaid == 0, when: eventually}
  orders_are_kept:
    request: GET /orders
    result: . as $orders | all($acked[]; $orders[.key] == .body.amount) and all($refused[]; $orders[.key] == null)
guarantees: {failover: true}
defaults: {max_recovery: 20s}
