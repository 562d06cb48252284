# Parse Server, a backend for apps, on PostgreSQL.
name: parse-server
roles:
  web:
    command: node {{.Folder}}/../../../bin/tools/parse-server/node_modules/parse-server/bin/parse-server
    port: 1337
    env:
      PARSE_SERVER_APPLICATION_ID: app
      PARSE_SERVER_MASTER_KEY: made-up-key
      PARSE_SERVER_DATABASE_URI: postgres://postgres@{{.Roles.db.Address}}/postgres
      PARSE_SERVER_ALLOW_CLIENT_CLASS_CREATION: "true"
    ready: GET /parse/health
    setup:
      - {request: POST /parse/classes/Song, body: '{"title": "first", "plays": 0}', save: {song: .objectId}}
      - request: POST /parse/classes/Playlist
        body: '{"title": "first", "songs": {"__op": "AddRelation", "objects": [{"__type": "Pointer", "className": "Song", "objectId": "{{.Values.song}}"}]}}'
    holds_data: false
    depends_on: [db]
  db: {system: postgres}
headers: {X-Parse-Application-Id: app}
operations:
  signup:
    request: POST /parse/users
    body: '{"username": "{{.Key}}", "password": "made-up-password", "email": "{{.Key}}@example.com"}'
  playlist:
    request: POST /parse/classes/Playlist
    body: '{"title": "{{.Key}}", "songs": {"__op": "AddRelation", "objects": [{"__type": "Pointer", "className": "Song", "objectId": "{{.Values.song}}"}]}}'
    save: {id: .objectId}
  play:
    - {request: POST /parse/classes/Song, body: '{"title": "{{.Key}}", "plays": 0}', save: {id: .objectId}}
    - {request: "PUT /parse/classes/Song/{{.Values.id}}", body: '{"plays": {"__op": "Increment", "amount": 1}}'}
  album:
    request: POST /parse/batch
    body: >-
      {"transaction": true, "requests": [{"method": "POST", "path": "/parse/classes/Song", "body": {"title": "{{.Key}}-a"}},
      {"method": "POST", "path": "/parse/classes/Song", "body": {"title": "{{.Key}}-b"}}]}
    expect: all(has("success"))
  install:
    request: POST /parse/installations
    body: '{"deviceType": "android", "installationId": "{{uuid .Key}}"}'
invariants:
  playlists_are_kept: {each: playlist, request: "GET /parse/classes/Playlist/{{.Values.id}}", result: .title == $operation.key}
