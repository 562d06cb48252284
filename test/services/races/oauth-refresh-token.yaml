# Each operation gets a token with a password, and then refreshes it. It has no invariant.
name: oauth-refresh-token
vars:
  version: {default: 1.0.0, values: [1.0.0, 1.3.3]}
roles:
  web:
    init: oauth-refresh-token-{{.Vars.version}} migrate {{.Roles.db.Host}}
    command: oauth-refresh-token-{{.Vars.version}} serve {{.Roles.db.Host}} {{.Address}}
    holds_data: false
    depends_on: [db]
  db: {system: postgres}
headers: {Content-Type: application/x-www-form-urlencoded}
operations:
  refresh:
    - {request: POST /o/token/, body: client_id=mobile&grant_type=password&username=alice&password=test-password, save: {token: .refresh_token}}
    - {request: POST /o/token/, body: "client_id=mobile&grant_type=refresh_token&refresh_token={{.Values.token}}"}
