# Each operation signs up a user, who gets one backup code and confirms a payout with it.
name: otp-backup-code
vars:
  version: {default: 1.0.6, values: [1.0.6, 1.1.0]}
roles:
  web:
    init: otp-backup-code-{{.Vars.version}} migrate {{.Roles.db.Host}}
    command: otp-backup-code-{{.Vars.version}} serve {{.Roles.db.Host}} {{.Address}}
    holds_data: false
    depends_on: [db]
  db: {system: postgres}
headers: {Content-Type: application/x-www-form-urlencoded}
operations:
  pay_out:
    - {request: POST /users, body: "username={{.Key}}", save: {code: .code}}
    - {request: POST /payouts, body: "username={{.Key}}&code={{.Values.code}}&amount=10"}
invariants:
  code_is_used_once:
    at: db
    command: psql -XAt -h {{.Host}} -U postgres -c "SELECT count(*) - count(DISTINCT user_id) FROM bank_payout"
    result: . == 0
