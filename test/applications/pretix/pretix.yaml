# pretix on PostgreSQL, with a Celery worker and Redis. Clients place, pay and cancel orders through the REST API.
name: pretix
roles:
  web:
    holds_data: false
    depends_on: [db, redis]
    restarts: true # systemd restarts it
    env: &env
      DATA_DIR: /tmp/pretix # web and worker share their media files
      PRETIX_PRETIX_URL: http://localhost
      PRETIX_PRETIX_ECB_RATES: "off"
      PRETIX_DJANGO_SECRET: made-up-secret
      PRETIX_DATABASE_BACKEND: postgresql
      PRETIX_DATABASE_HOST: "{{.Roles.db.Host}}"
      PRETIX_DATABASE_NAME: postgres
      PRETIX_DATABASE_USER: postgres
      PRETIX_REDIS_LOCATION: redis://{{.Roles.redis.Address}}/0
      PRETIX_REDIS_SESSIONS: "true"
      PRETIX_CELERY_BACKEND: redis://{{.Roles.redis.Address}}/1
      PRETIX_CELERY_BROKER: redis://{{.Roles.redis.Address}}/2
    command: "{{.Folder}}/../../../bin/tools/pretix/bin/gunicorn pretix.wsgi --workers 2 --preload --bind {{.Address}}"
    ready: {request: GET /healthcheck/, headers: {Host: localhost}, timeout: 20s}
    ready_timeout: 2m
  worker:
    serves: false
    port: none
    depends_on: [db, redis]
    restarts: true
    env: *env
    command: "{{.Folder}}/../../../bin/tools/pretix/bin/celery -A pretix.celery_app worker -l info --concurrency 1"
    ready_timeout: 2m
  db:
    system: postgres
    setup: {command: "psql --quiet --single-transaction --file {{.Folder}}/../../../bin/tools/pretix/seed.sql", timeout: 1m}
  redis: {system: redis}

headers: {Host: localhost, Authorization: Token made-up-token, Content-Type: application/json}

operations:
  order: &order
    request: POST /api/v1/organizers/demo/events/fair/orders/
    body: '{"email": "{{.Key}}@example.com", "locale": "en", "payment_provider": "manual", "positions": [{"item": 1}]}'
    save: {code: .code}
    timeout: 10s
  pay:
    - *order
    - {request: "POST /api/v1/organizers/demo/events/fair/orders/{{.Values.code}}/mark_paid/", body: '{"send_email": false}', timeout: 10s}
  cancel:
    - *order
    - {request: "POST /api/v1/organizers/demo/events/fair/orders/{{.Values.code}}/mark_canceled/", body: '{"send_email": false}', timeout: 10s}

invariants:
  orders_are_kept:
    each: order
    request: GET /api/v1/organizers/demo/events/fair/orders/{{.Values.code}}/
    result: .email == $operation.key + "@example.com" and (.positions | length) == 1
  payments_are_kept:
    each: pay
    request: GET /api/v1/organizers/demo/events/fair/orders/{{.Values.code}}/
    result: .status == "p"
  cancellations_are_kept:
    each: cancel
    request: GET /api/v1/organizers/demo/events/fair/orders/{{.Values.code}}/
    result: .status == "c"
  paid_in_full_means_paid:
    at: db
    when: eventually
    command: >-
      psql -XAt -h {{.Host}} -U postgres -c "SELECT to_json(array(SELECT split_part(email, '@', 1) FROM pretixbase_order o
      WHERE (status = 'p') <> (total <= (SELECT coalesce(sum(amount), 0) FROM pretixbase_orderpayment WHERE order_id = o.id AND state = 'confirmed'))))"
    result: . == []
  ledger_matches_orders:
    at: db
    when: eventually
    command: >-
      psql -XAt -h {{.Host}} -U postgres -c "SELECT to_json(array(SELECT split_part(email, '@', 1) FROM pretixbase_order o
      WHERE CASE status WHEN 'c' THEN 0 ELSE total END <> (SELECT coalesce(sum(count * price), 0) FROM pretixbase_transaction WHERE order_id = o.id)))"
    result: . == []

defaults: {max_recovery: 45s}
