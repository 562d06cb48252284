name: read-only
vars:
  habit: {default: correct, values: [correct, stays, forgets, lies, hangs]}
node:
  command: python3 -S read_only.py {{.Port}} {{.Vars.habit}}
write: {request: "PUT /{{.Key}}", body: "{{.Value}}"}
read_all: GET /
defaults: {nodes: 1}
