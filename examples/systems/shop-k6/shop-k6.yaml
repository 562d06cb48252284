# The shop, with a k6 script in place of operations.
name: shop-k6
vars:
  k6: {default: ../../../bin/tools/k6/bin/k6, help: the program}
  bug: {default: none, values: [none, split, early_ack], help: the mistake that the application makes}

roles:
  web:
    count: 2
    holds_data: false
    depends_on: [db]
    command: /usr/bin/python3 ../shop/shop.py web {{.Roles.db.Host}} {{.Vars.bug}}
  worker:
    serves: false
    holds_data: false
    port: none
    depends_on: [db]
    command: /usr/bin/python3 ../shop/shop.py worker {{.Roles.db.Host}} {{.Vars.bug}}
  db:
    system: postgres
    setup: >-
      psql --command "CREATE USER shop SUPERUSER;
      CREATE TABLE accounts (name text PRIMARY KEY, balance int); INSERT INTO accounts VALUES ('customer', 1000000), ('shop', 0);
      CREATE TABLE orders (key text PRIMARY KEY, amount int, charges int DEFAULT 0); CREATE TABLE jobs (id serial PRIMARY KEY, key text)"

drivers:
  orders: "{{.Vars.k6}} run --quiet --no-usage-report --address= -e TARGET={{.Address}} orders.js"

invariants:
  money_is_conserved: {request: GET /audit, result: .total == 1000000}
  all_orders_paid: {request: GET /audit, result: .unpaid == 0, when: eventually}

defaults: {max_recovery: 20s}
