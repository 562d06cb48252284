name: cache
vars:
  sync: {default: always, values: [always, "no"]}
roles:
  db:
    system: redis
    settings: {appendfsync: "{{.Vars.sync}}"}
