# Unleash on PostgreSQL. Each operation creates a feature flag and turns it on.
name: unleash
roles:
  web:
    command: node {{.Folder}}/../../../bin/tools/unleash/node_modules/unleash-server/dist/server.js
    port: 4242
    holds_data: false
    depends_on: [db]
    env:
      DATABASE_URL: postgres://postgres:postgres@{{.Roles.db.Address}}/postgres
      DATABASE_SSL: false
      CHECK_VERSION: false
      SEND_TELEMETRY: false
      NODE_ENV: production
      INIT_ADMIN_API_TOKENS: "*:*.test-token"
  db: {system: postgres}
headers: {Authorization: "*:*.test-token", Content-Type: application/json}
operations:
  release:
    - {request: POST /api/admin/projects/default/features, body: '{"name": "{{.Key}}"}'}
    - {request: "POST /api/admin/projects/default/features/{{.Key}}/environments/production/on", body: "{}"}
invariants:
  flags_are_on:
    each: release
    request: GET /api/admin/projects/default/features/{{.Key}}
    result: any(.environments[]; .name == "production" and .enabled and (.strategies | length) == 1)
