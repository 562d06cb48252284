# Each operation gives a wrong password twice, which is once less than the limit. It has no invariant.
name: axes-failed-logins
vars:
  version: {default: 5.21.0, values: [5.21.0, 5.26.0]}
roles:
  web:
    init: axes-failed-logins-{{.Vars.version}} migrate {{.Roles.db.Host}}
    command: axes-failed-logins-{{.Vars.version}} serve {{.Roles.db.Host}} {{.Address}}
    holds_data: false
    depends_on: [db]
  db: {system: postgres}
headers: {Content-Type: application/x-www-form-urlencoded}
operations:
  mistype:
    - {request: POST /login, body: "username={{.Key}}&password=wrong", ok: [401]}
    - {request: POST /login, body: "username={{.Key}}&password=wrong-again", ok: [401]}
