# I Hate Money on SQLite, with two workers. Clients add members and bills, and list the members. It has no invariant.
name: ihatemoney-sqlite
roles:
  web:
    command: "{{.Folder}}/../../../bin/tools/ihatemoney/bin/gunicorn --bind {{.Address}} --workers 2 ihatemoney.wsgi:application"
    # The import runs the migrations. Otherwise both workers would run them at once.
    init: "{{.Folder}}/../../../bin/tools/ihatemoney/bin/python -c 'import ihatemoney.wsgi'"
    env: {IHATEMONEY_SETTINGS_FILE_PATH: "{{.Dir}}/ihatemoney.cfg"}
    files:
      ihatemoney.cfg: |
        SQLALCHEMY_DATABASE_URI = "sqlite:///{{.Dir}}/ihatemoney.db"
        SECRET_KEY = "made-up-secret"
        SESSION_COOKIE_SECURE = False
        MAIL_SERVER = "{{.Roles.mail.Host}}"
        MAIL_PORT = {{.Roles.mail.Port}}
    ready: GET /healthcheck
    setup:
      - request: POST /api/projects
        body: '{"name": "flat", "id": "flat", "password": "made-up-password", "contact_email": "flat@example.com"}'
        timeout: 20s
      - {request: POST /api/projects/flat/members, headers: &password {Authorization: 'Basic {{base64 "flat:made-up-password"}}'}, body: '{"name": "payer"}', save: {payer: .}}
    depends_on: [mail]
  mail: {system: smtp}
login: {request: GET /api/projects/flat/token, headers: *password, save: {token: .token}, timeout: 10s}
headers: {Authorization: "Bearer {{.Values.token}}"}
operations:
  member: &member {request: POST /api/projects/flat/members, body: '{"name": "{{.Key}}"}', save: {member: .}}
  rename_member:
    - *member
    - {request: "PUT /api/projects/flat/members/{{.Values.member}}", body: '{"name": "{{.Key}}-renamed", "weight": 2}'}
  edit_bill:
    - *member
    - &bill
      request: POST /api/projects/flat/bills
      body: '{"date": "2026-01-01", "what": "{{.Key}}", "payer": {{.Values.payer}}, "payed_for": [{{.Values.member}}], "amount": "12"}'
      save: {bill: .}
    - request: PUT /api/projects/flat/bills/{{.Values.bill}}
      body: '{"date": "2026-01-01", "what": "{{.Key}}", "payer": {{.Values.payer}}, "payed_for": [{{.Values.payer}}, {{.Values.member}}], "amount": "20"}'
  delete_bill:
    - *member
    - *bill
    - DELETE /api/projects/flat/bills/{{.Values.bill}}
  list_members: GET /api/projects/flat/members
