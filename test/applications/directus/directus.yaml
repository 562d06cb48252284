# Directus on PostgreSQL. Clients create articles with comments, collections and files.
name: directus
roles:
  web:
    depends_on: [db]
    restarts: true # as under pm2 in the official image
    env:
      HOST: 0.0.0.0
      PORT: "{{.Port}}"
      SECRET: made-up-secret-made-up-secret-made-up
      DB_CLIENT: pg
      DB_HOST: "{{.Roles.db.Host}}"
      DB_PORT: "{{.Roles.db.Port}}"
      DB_DATABASE: postgres
      DB_USER: postgres
      DB_PASSWORD: made-up-password
      ADMIN_EMAIL: admin@example.com
      ADMIN_PASSWORD: made-up-password
      ADMIN_TOKEN: made-up-token
      STORAGE_LOCAL_ROOT: "{{.Dir}}/uploads"
      TELEMETRY: "false"
      PRESSURE_LIMITER_ENABLED: "false" # it refuses requests on a busy host
      SERVE_APP: "false"
    # The program of @directus/api is that of directus without the check for updates.
    init:
      - mkdir uploads extensions
      - "{{.Folder}}/../../../bin/tools/directus/node/bin/node {{.Folder}}/../../../bin/tools/directus/node_modules/@directus/api/dist/cli/run.js bootstrap"
    command: "{{.Folder}}/../../../bin/tools/directus/node/bin/node {{.Folder}}/../../../bin/tools/directus/node_modules/@directus/api/dist/cli/run.js start"
    ready: GET /server/ping
    ready_timeout: 3m
    setup:
      - request: POST /collections
        timeout: 30s
        body: >-
          [{"collection": "articles", "schema": {}, "meta": {}, "fields": [
            {"field": "id", "type": "integer", "schema": {"is_primary_key": true, "has_auto_increment": true}},
            {"field": "title", "type": "string"},
            {"field": "comments", "type": "alias", "meta": {"special": ["o2m"]}}]},
          {"collection": "comments", "schema": {}, "meta": {}, "fields": [
            {"field": "id", "type": "integer", "schema": {"is_primary_key": true, "has_auto_increment": true}},
            {"field": "text", "type": "string"},
            {"field": "article", "type": "integer"}]}]
      - request: POST /relations
        timeout: 30s
        body: '{"collection": "comments", "field": "article", "related_collection": "articles", "meta": {"one_field": "comments"}}'
  db: {system: postgres}

headers: {Authorization: Bearer made-up-token}

operations:
  article:
    request: POST /items/articles
    body: '{"title": "{{.Key}}", "comments": [{"text": "first"}, {"text": "second"}]}'
    save: {id: .data.id}
    timeout: 5s
    weight: 4
  collection:
    - request: POST /collections
      body: '{"collection": "c{{number .Key}}", "schema": {}, "meta": {"note": "{{.Key}}"}, "fields": [{"field": "name", "type": "string", "meta": {}}]}'
      timeout: 10s
    - {request: "DELETE /collections/c{{number .Key}}", timeout: 10s}
  file:
    request: POST /files
    headers: {Content-Type: multipart/form-data; boundary=part}
    body: "--part\r\nContent-Disposition: form-data; name=\"file\"; filename=\"{{.Key}}.txt\"\r\nContent-Type: text/plain\r\n\r\n{{.Key}}\r\n--part--\r\n"
    save: {id: .data.id}
    timeout: 5s
    weight: 3

invariants:
  articles_are_kept:
    each: article
    request: GET /items/articles/{{.Values.id}}
    result: .data.title == $operation.key and (.data.comments | length) == 2
  articles_are_whole:
    at: db
    command: psql -XAt -h {{.Host}} -U postgres -c "SELECT to_json(array(SELECT title FROM articles a WHERE (SELECT count(*) FROM comments WHERE article = a.id) <> 2))"
    result: . == []
    when: eventually
  files_are_kept: {each: file, request: "GET /assets/{{.Values.id}}", result: . == $operation.key}

all_or_nothing: {except: [directus_activity, directus_revisions]}

defaults: {writes: 20, concurrency: 3, max_recovery: 30s}
