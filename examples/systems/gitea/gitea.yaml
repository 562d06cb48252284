# Gitea on SQLite. Clients log in, open issues and create branches.
name: gitea
vars:
  gitea: {default: ../../../bin/tools/gitea/bin/gitea, help: the program}
  fsync: {default: default, values: [default, all], help: core.fsync of git}

node:
  user: nobody # Gitea refuses root
  env: {GITEA_WORK_DIR: "{{.Dir}}", GITEA_CUSTOM: "{{.Dir}}/custom"}
  files:
    initial.ini: |
      [server]
      HTTP_PORT = {{.Port}}
      DISABLE_SSH = true
      [database]
      DB_TYPE = sqlite3
      [security]
      INSTALL_LOCK = true
      [cron.update_checker]
      ENABLED = false
      [git.config]
      {{if eq .Vars.fsync "all"}}core.fsync = all{{end}}
  init:
    - cp initial.ini app.ini # Gitea adds its secrets to this file
    - "{{.Vars.gitea}} -c {{.Dir}}/app.ini migrate"
    - "{{.Vars.gitea}} -c {{.Dir}}/app.ini admin user create --admin --username chaos --password chaos-test --email chaos@example.test"
  command: "{{.Vars.gitea}} -c {{.Dir}}/app.ini web"
  ready: GET /api/healthz
  setup: {request: POST /api/v1/user/repos, body: '{"name": "demo", "auto_init": true}', save: {repo: .full_name}}

login:
  request: POST /api/v1/users/chaos/tokens
  headers: {Authorization: 'Basic {{base64 "chaos:chaos-test"}}'}
  body: '{"name": "client-{{random 1 1000000000}}", "scopes": ["all"]}'
  save: {token: .sha1}
headers: {Authorization: "token {{.Values.token}}"}

operations:
  issue: {request: "POST /api/v1/repos/{{.Values.repo}}/issues", body: '{"title": "{{.Key}}"}', timeout: 1m}
  branch:
    request: POST /api/v1/repos/{{.Values.repo}}/branches
    body: '{"new_branch_name": "{{.Key}}"}'
    save: {commit: .commit.id}
    timeout: 1m # each branch starts several programs

invariants:
  issues_are_kept:
    request: GET /api/v1/repos/{{.Values.repo}}/issues?page={{.Page}}
    result: '[$acked[] | select(.name == "issue").key] - map(.title) == []'
  branches_are_kept:
    each: branch
    request: GET /api/v1/repos/{{.Values.repo}}/branches/{{.Key}}
    result: .commit.id == $operation.values.commit

defaults: {writes: 30, concurrency: 3, max_recovery: 1m}
