name: bank
vars: {variant: correct, journal: wal}
node:
  command: python3 {{.Folder}}/sqlite_bank.py {{.Address}}
  env: {VARIANT: "{{.Vars.variant}}", JOURNAL: "{{.Vars.journal}}"}
  ready_timeout: 1m
operations: {transfer: {request: "PUT /{{.Key}}", timeout: 20s}}
