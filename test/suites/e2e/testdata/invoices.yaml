name: invoices
vars:
  guard: {default: none, values: [none, slow, late_lock, no_handler, for_update, unique_index, serializable, version, redis_lock]}
roles:
  web:
    command: /usr/bin/python3 invoices.py {{.Port}} {{.Roles.db.Host}} {{.Roles.locks.Host}} {{.Vars.guard}}
    holds_data: false
    depends_on: [db, locks]
    ready_timeout: 60s
  db:
    system: postgres
    setup: >-
      psql -c "CREATE TABLE invoices (id serial PRIMARY KEY, note text, state text DEFAULT 'open', version integer DEFAULT 0);
      CREATE TABLE closings (id serial PRIMARY KEY, invoice integer, slot integer UNIQUE, state text)"
  locks: {system: redis}
operations:
  pay:
    - &create {request: POST /invoices, body: '{"note": "{{.Key}}"}', save: {id: .id}}
    - POST /invoices/{{.Values.id}}/pay
  cancel:
    - *create
    - POST /invoices/{{.Values.id}}/cancel
