# I Hate Money, which shares the bills of a group, on PostgreSQL.
name: ihatemoney
roles:
  web:
    command: "{{.Folder}}/../../../bin/tools/ihatemoney/bin/gunicorn --bind {{.Address}} --threads 4 ihatemoney.wsgi:application"
    env: {IHATEMONEY_SETTINGS_FILE_PATH: "{{.Dir}}/ihatemoney.cfg"}
    files:
      ihatemoney.cfg: |
        SQLALCHEMY_DATABASE_URI = "postgresql://postgres@{{.Roles.db.Address}}/postgres"
        SECRET_KEY = "made-up-secret"
        SESSION_COOKIE_SECURE = False
        MAIL_SERVER = "{{.Roles.mail.Host}}"
        MAIL_PORT = {{.Roles.mail.Port}}
    ready: GET /healthcheck
    setup:
      - request: POST /api/projects
        body: '{"name": "flat", "id": "flat", "password": "made-up-password", "contact_email": "flat@example.com"}'
        timeout: 20s
    holds_data: false
    depends_on: [db, mail]
  db: {system: postgres}
  mail: {system: smtp}
login:
  request: GET /api/projects/flat/token
  headers: {Authorization: 'Basic {{base64 "flat:made-up-password"}}'}
  save: {token: .token}
  timeout: 10s
headers: {Authorization: "Bearer {{.Values.token}}"}
operations:
  bill:
    - &member {request: POST /api/projects/flat/members, body: '{"name": "{{.Key}}"}', save: {member: .}}
    - &bill
      request: POST /api/projects/flat/bills
      body: '{"date": "2026-01-01", "what": "{{.Key}}", "payer": {{.Values.member}}, "payed_for": [{{.Values.member}}], "amount": "12"}'
      save: {bill: .}
  remove_member:
    - *member
    - DELETE /api/projects/flat/members/{{.Values.member}}
  edit_bill:
    - *member
    - *bill
    - request: PUT /api/projects/flat/bills/{{.Values.bill}}
      body: '{"date": "2026-01-01", "what": "{{.Key}}", "payer": {{.Values.member}}, "payed_for": [{{.Values.member}}], "amount": "20"}'
  delete_bill:
    - *member
    - *bill
    - DELETE /api/projects/flat/bills/{{.Values.bill}}
invariants:
  bills_are_kept:
    each: bill
    request: GET /api/projects/flat/bills/{{.Values.bill}}
    result: .what == $operation.key and (.owers | length) == 1
