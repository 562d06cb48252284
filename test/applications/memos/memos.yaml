# Memos, a service for notes, on PostgreSQL.
name: memos
roles:
  web:
    command: >-
      {{.Folder}}/../../../bin/tools/memos/memos --port {{.Port}} --data {{.Dir}} --rate-limit=false
      --driver postgres --dsn postgres://postgres@{{.Roles.db.Address}}/postgres?sslmode=disable
    ready: GET /healthz
    setup:
      - {request: POST /api/v1/users, body: '{"username": "chaos", "password": "made-up-password"}'}
    depends_on: [db]
  db: {system: postgres}
login:
  request: POST /api/v1/auth/signin
  body: '{"passwordCredentials": {"username": "chaos", "password": "made-up-password"}}'
  save: {token: .accessToken}
headers: {Authorization: "Bearer {{.Values.token}}"}
operations:
  memo: &memo {request: POST /api/v1/memos, body: '{"content": "{{.Key}}", "visibility": "PROTECTED"}', save: {memo: '.name | ltrimstr("memos/")'}}
  comment:
    - *memo
    - {request: "POST /api/v1/memos/{{.Values.memo}}/comments", body: '{"content": "{{.Key}}", "visibility": "PROTECTED"}'}
  attach:
    - *memo
    - request: POST /api/v1/attachments
      body: '{"filename": "a.txt", "type": "text/plain", "content": "{{base64 .Key}}", "memo": "memos/{{.Values.memo}}"}'
      save: {file: '.name | ltrimstr("attachments/")'}
  delete:
    - *memo
    - DELETE /api/v1/memos/{{.Values.memo}}
  token: {request: POST /api/v1/users/chaos/personalAccessTokens, body: '{"description": "{{.Key}}"}'}
  space: {request: POST /api/v1/spaces, body: '{"title": "{{.Key}}"}'}
invariants:
  memos_are_kept: {each: memo, request: "GET /api/v1/memos/{{.Values.memo}}", result: .content == $operation.key}
  files_are_kept: {each: attach, request: "GET /file/attachments/{{.Values.file}}/a.txt", result: . == $operation.key}
  tokens_are_kept:
    each: token
    request: GET /api/v1/users/chaos/personalAccessTokens
    result: any(.personalAccessTokens[]; .description == $operation.key)
