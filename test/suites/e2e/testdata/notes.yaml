vars: {bug: none}
roles:
  mail: {command: python3 notes.py none, external: true}
  web:
    command: python3 notes.py {{.Vars.bug}}
    after_start: POST /unseal
    setup: POST /public
defaults: {max_recovery: 5s}
login: POST /login
operations: {note: "POST /{{.Key}}"}
invariants:
  kept: {each: note, request: "GET /{{.Key}}"}
