# Gitea on PostgreSQL. Clients create repositories, issues, comments and files through the API.
name: gitea
roles:
  web:
    user: nobody # Gitea refuses root
    depends_on: [db]
    restarts: true # as under the systemd unit of Gitea's manual
    env: {GITEA_WORK_DIR: "{{.Dir}}", GITEA_CUSTOM: "{{.Dir}}/custom"}
    files:
      initial.ini: |
        [server]
        HTTP_PORT = {{.Port}}
        DISABLE_SSH = true
        OFFLINE_MODE = true
        [database]
        DB_TYPE = postgres
        HOST = {{.Roles.db.Address}}
        NAME = postgres
        USER = postgres
        PASSWD = made-up-password
        [security]
        INSTALL_LOCK = true
        [cron.update_checker]
        ENABLED = false
        [git]
        PATH = {{.Folder}}/../../../bin/tools/gitea/bin/git
        [git.config]
        core.fsync = all
    init:
      - cp initial.ini app.ini # Gitea adds its secrets to this file
      - "{{.Folder}}/../../../bin/tools/gitea/bin/gitea -c {{.Dir}}/app.ini migrate"
      - "{{.Folder}}/../../../bin/tools/gitea/bin/gitea -c {{.Dir}}/app.ini admin user create --admin --username chaos --password chaos-test --email chaos@example.test"
    command: "{{.Folder}}/../../../bin/tools/gitea/bin/gitea -c {{.Dir}}/app.ini web"
    ready: GET /api/healthz
    setup: {request: POST /api/v1/user/repos, body: '{"name": "demo", "auto_init": true}', timeout: 20s}
  db: {system: postgres}

login:
  request: POST /api/v1/users/chaos/tokens
  headers: {Authorization: 'Basic {{base64 "chaos:chaos-test"}}'}
  body: '{"name": "client-{{random 1 1000000000}}", "scopes": ["all"]}'
  save: {token: .sha1}
headers: {Authorization: "token {{.Values.token}}"}

operations:
  repository: {request: POST /api/v1/user/repos, body: '{"name": "{{.Key}}", "auto_init": true, "readme": "Default"}', timeout: 10s}
  issue: {request: POST /api/v1/repos/chaos/demo/issues, body: '{"title": "{{.Key}}"}', save: {number: .number}, timeout: 5s}
  comment:
    - {request: POST /api/v1/repos/chaos/demo/issues, body: '{"title": "about {{.Key}}"}', save: {number: .number}, timeout: 5s}
    - {request: "POST /api/v1/repos/chaos/demo/issues/{{.Values.number}}/comments", body: '{"body": "{{.Key}}"}', save: {id: .id}, timeout: 5s}
  file:
    request: POST /api/v1/repos/chaos/demo/contents/{{.Key}}.txt
    body: '{"content": "{{base64 .Key}}", "new_branch": "{{.Key}}"}'
    timeout: 10s

invariants:
  repositories_are_kept: {each: repository, request: "GET /api/v1/repos/chaos/{{.Key}}/raw/README.md", ok: [200]}
  issues_are_kept: {each: issue, request: "GET /api/v1/repos/chaos/demo/issues/{{.Values.number}}", result: .title == $operation.key}
  comments_are_kept: {each: comment, request: "GET /api/v1/repos/chaos/demo/issues/comments/{{.Values.id}}", result: .body == $operation.key}
  files_are_kept:
    each: file
    request: GET /api/v1/repos/chaos/demo/contents/{{.Key}}.txt?ref={{.Key}}
    result: (.content | @base64d) == $operation.key

defaults: {writes: 20, concurrency: 3, max_recovery: 30s}
