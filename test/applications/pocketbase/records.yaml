# PocketBase on SQLite. An administrator creates users, and creates, edits and lists notes. It has no invariant.
name: pocketbase-records
node:
  command: "{{.Folder}}/../../../bin/tools/pocketbase/pocketbase serve --http {{.Address}} --dir {{.Dir}}/pb_data --migrationsDir {{.Folder}}/pb_migrations --automigrate=false"
  init: "{{.Folder}}/../../../bin/tools/pocketbase/pocketbase superuser create admin@example.com made-up-password --dir {{.Dir}}/pb_data"
  ready: GET /api/health
  setup:
    - request: POST /api/collections/_superusers/auth-with-password
      body: '{"identity": "admin@example.com", "password": "made-up-password"}'
      save: {token: .token}
      timeout: 10s
    - {request: PATCH /api/settings, body: '{"batch": {"enabled": true, "maxRequests": 50, "timeout": 3}}'}

# PocketBase fixes SQLite at synchronous=NORMAL, with which a power cut may undo the last commits.
guarantees: {synced: false}

headers: {Authorization: "{{.Values.token}}", Content-Type: application/json}
operations:
  user:
    request: POST /api/collections/users/records
    body: '{"email": "{{.Key}}@example.com", "password": "made-up-password", "passwordConfirm": "made-up-password"}'
  note: &note {request: POST /api/collections/notes/records, body: '{"title": "{{.Key}}"}', save: {id: .id}}
  edit:
    - *note
    - {request: "PATCH /api/collections/notes/records/{{.Values.id}}", body: '{"title": "{{.Key}}-edited"}'}
  split:
    - *note
    - request: POST /api/batch
      body: >-
        {"requests": [{"method": "POST", "url": "/api/collections/notes/records", "body": {"title": "{{.Key}}-a"}},
        {"method": "POST", "url": "/api/collections/notes/records", "body": {"title": "{{.Key}}-b"}},
        {"method": "DELETE", "url": "/api/collections/notes/records/{{.Values.id}}"}]}
  list_notes: GET /api/collections/notes/records?perPage=20
