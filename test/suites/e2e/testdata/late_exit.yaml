vars: {shared: /nowhere, lists: "0", loses: "false"}
node:
  command: python3 late_exit.py {{.Port}} {{.Vars.shared}} {{.Vars.lists}} {{.Vars.loses}}
  ready_timeout: 60s
  init: find {{.Vars.shared}} -ignore_readdir_race -type l -delete # the rows of an earlier attempt
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: {request: "GET /{{.Prefix}}"}
guarantees: {copies: 1, failover: true}
defaults: {writes: 60, cycles: 1, max_recovery: 30s}
