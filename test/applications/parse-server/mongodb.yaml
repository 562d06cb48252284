# Parse Server on MongoDB. Clients sign up, store songs and playlists, and list the songs. It has no invariant.
name: parse-server-mongodb
roles:
  web:
    command: node {{.Folder}}/../../../bin/tools/parse-server/node_modules/parse-server/bin/parse-server
    port: 1337
    env:
      PARSE_SERVER_APPLICATION_ID: app
      PARSE_SERVER_MASTER_KEY: made-up-key
      PARSE_SERVER_DATABASE_URI: mongodb://{{.Roles.db.Address}}/parse
      PARSE_SERVER_ALLOW_CLIENT_CLASS_CREATION: "true"
    ready: GET /parse/health
    setup:
      - {request: POST /parse/users, body: &account '{"username": "chaos", "password": "made-up-password"}'}
      - {request: POST /parse/classes/Song, body: '{"title": "first", "plays": 0}', save: {song: .objectId}}
      - request: POST /parse/classes/Playlist
        body: '{"title": "first", "songs": {"__op": "AddRelation", "objects": [{"__type": "Pointer", "className": "Song", "objectId": "{{.Values.song}}"}]}}'
    holds_data: false
    depends_on: [db]
  db: {system: mongodb}
login: {request: POST /parse/login, body: *account, save: {token: .sessionToken}, timeout: 10s}
headers: {X-Parse-Application-Id: app, X-Parse-Session-Token: "{{.Values.token}}"}
operations:
  signup:
    request: POST /parse/users
    body: '{"username": "{{.Key}}", "password": "made-up-password", "email": "{{.Key}}@example.com"}'
  play:
    - &song {request: POST /parse/classes/Song, body: '{"title": "{{.Key}}", "plays": 0}', save: {id: .objectId}}
    - {request: "PUT /parse/classes/Song/{{.Values.id}}", body: '{"plays": {"__op": "Increment", "amount": 1}}'}
  playlist:
    - *song
    - request: POST /parse/classes/Playlist
      body: '{"title": "{{.Key}}", "songs": {"__op": "AddRelation", "objects": [{"__type": "Pointer", "className": "Song", "objectId": "{{.Values.id}}"}]}}'
  album:
    request: POST /parse/batch
    body: >-
      {"transaction": true, "requests": [{"method": "POST", "path": "/parse/classes/Song", "body": {"title": "{{.Key}}-a"}},
      {"method": "POST", "path": "/parse/classes/Song", "body": {"title": "{{.Key}}-b"}}]}
    expect: all(has("success"))
  list_songs: GET /parse/classes/Song?limit=20
