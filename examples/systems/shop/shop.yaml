# Two front ends take orders, and a worker pays them from one account into another.
name: shop
vars:
  bug: {default: none, values: [none, retry, split, early_ack], help: the mistake that the application makes}

roles:
  web:
    count: 2
    holds_data: false
    depends_on: [db]
    command: /usr/bin/python3 shop.py web {{.Roles.db.Host}} {{.Vars.bug}}
  worker:
    serves: false
    holds_data: false
    port: none
    depends_on: [db]
    command: /usr/bin/python3 shop.py worker {{.Roles.db.Host}} {{.Vars.bug}}
  db:
    system: postgres
    setup: >-
      psql --command "CREATE USER shop SUPERUSER;
      CREATE TABLE accounts (name text PRIMARY KEY, balance int); INSERT INTO accounts VALUES ('customer', 1000000), ('shop', 0);
      CREATE TABLE orders (key text PRIMARY KEY, amount int, charges int DEFAULT 0); CREATE TABLE jobs (id serial PRIMARY KEY, key text)"

operations:
  order: {request: "PUT /orders/{{.Key}}", body: '{"amount": {{random 0 9}}}', retries: 3}

invariants:
  money_is_conserved: {request: GET /audit, result: .total == 1000000}
  charged_once: {request: GET /audit, result: .overcharged == 0}
  all_orders_paid: {request: GET /audit, result: .unpaid == 0, when: eventually}
  orders_are_kept:
    request: GET /orders
    result: . as $orders | all($acked[]; $orders[.key] == .body.amount) and all($refused[]; $orders[.key] == null)

guarantees: {failover: true} # one front end is enough
defaults: {max_recovery: 20s}
