vars:
  a: {secret: true, env: TOKEN_A}
  b: {secret: true, file: b.txt}
  c: {secret: true}
  short: {secret: true}
  port: {env: ECHOING_PORT, default: 1}
node:
  env: {LOGIN: "{{.Vars.a}}:{{.Vars.b}}:{{.Vars.c}}"}
  ready_timeout: 60s
  command: /usr/bin/python3 echoing.py {{.Vars.port}}
  files: {login.conf: "{{.Vars.a}}"}
write:
  request: PUT /{{.Key}}
  body: "{{.Value}}"
  headers: {Authorization: 'Basic {{base64 .Vars.a ":" .Vars.b ":" .Vars.c}}'}
read_all: {request: GET /}
defaults: {nodes: 1, writes: 10, concurrency: 1, cycles: 1, faults: [none], settle_timeout: 2s}
faults:
  refused:
    inject: sh -c 'echo "$0"; exit 1' {{.Vars.a}}
    evidence: GET /?token={{.Vars.b}}
    heal: "true"
