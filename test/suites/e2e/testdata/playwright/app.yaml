name: shop
vars:
  bug: {default: none, values: [none, two_commits]}
roles:
  web: {command: "node app.js {{.Port}} {{.Vars.bug}}", holds_data: false, depends_on: [db], ready_timeout: 60s}
  db:
    system: postgres
    setup: >-
      psql -c "CREATE TABLE sessions (token uuid PRIMARY KEY, customer text NOT NULL);
      CREATE TABLE orders (id serial PRIMARY KEY, form_token uuid NOT NULL UNIQUE, customer text NOT NULL);
      CREATE TABLE order_items (id serial PRIMARY KEY, order_id int NOT NULL REFERENCES orders, product text NOT NULL)"
