# An Oscar shop on PostgreSQL, with a mail server. Each client is a customer who places orders.
name: oscar
roles:
  web:
    command: >-
      {{.Folder}}/../../../bin/tools/oscar/bin/gunicorn --threads 4 --bind {{.Address}}
      'django.core.wsgi:get_wsgi_application()'
    env:
      DJANGO_SETTINGS_MODULE: shop
      PYTHONPATH: "{{.Folder}}/../../../bin/tools/oscar-shop"
      DB: "{{.Roles.db.Host}}"
      MAIL: "{{.Roles.mail.Host}}"
    ready: GET /accounts/login/
    ready_timeout: 1m
    holds_data: false
    depends_on: [db, mail]
  db:
    system: postgres
    setup: psql -q --single-transaction --file {{.Folder}}/../../../bin/tools/oscar-shop/dump.sql
  mail: {system: smtp}
headers: {Content-Type: application/x-www-form-urlencoded, X-CSRFToken: "{{.Values.csrf}}"}
login:
  - {request: GET /password-reset/, save: &csrf {csrf: 'capture("csrfmiddlewaretoken\" value=\"(?<v>[^\"]+)").v'}}
  - {request: POST /accounts/login/, body: "login-username=u{{mod .Client 200}}@example.com&login-password=test-password&login_submit=1", ok: [302]}
  - {request: GET /accounts/change-password/, save: *csrf}
operations:
  order:
    - {request: POST /basket/add/1/, body: quantity=1, ok: [302]}
    - {request: POST /checkout/shipping-address/, body: "first_name=A&last_name=B&line1=Road&line4=Town&postcode=10115&notes={{.Key}}", ok: [302]}
    - {request: GET /checkout/shipping-method/, ok: [302]}
    - {request: POST /checkout/preview/, body: action=place_order, timeout: 6s, ok: [302], expect: '$headers.location == "/checkout/thank-you/"'}
invariants:
  orders_are_kept:
    at: db
    command: psql -XAt -h {{.Host}} -U postgres -c "SELECT to_json(array(SELECT notes FROM order_order o JOIN order_shippingaddress a ON a.id = shipping_address_id))"
    result: '[$acked[].key] - . == []'
  stock_adds_up:
    at: db
    command: psql -XAt -h {{.Host}} -U postgres -c "SELECT coalesce(num_allocated, 0) - (SELECT coalesce(sum(quantity), 0) FROM order_line) FROM partner_stockrecord"
    result: . == 0
