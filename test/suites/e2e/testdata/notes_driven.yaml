vars: {bug: none}
roles:
  mail: {command: python3 notes.py none, external: true}
  web:
    command: python3 notes.py {{.Vars.bug}}
    after_start: POST /unseal
    setup: POST /public
defaults: {max_recovery: 5s}
drivers:
  reader: curl --silent --show-error --fail --noproxy "*" http://{{.Address}}/public
