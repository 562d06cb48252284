# Two instances of a stateless HTTP application in front of one Redis.
name: redis-app
version: redis-server --version

vars:
  appendfsync: {default: always, values: [always, everysec, "no"], help: when Redis syncs its log}
  on_error: {default: report, values: [report, ignore], help: what the application answers if Redis does not}

roles:
  app:
    count: 2
    holds_data: false
    command: python3 app.py {{.Address}} {{.Roles.db.Address}} {{.Vars.on_error}}
    port: 8080
    ready: {request: GET /keys/}
    ready_timeout: 60s
  db:
    system: redis
    settings: {appendfsync: "{{.Vars.appendfsync}}"}

write:
  request: PUT /keys/{{.Key}}
  body: "{{.Value}}"
read:
  request: GET /keys/{{.Key}}
read_all:
  request: GET /keys/
delete:
  request: DELETE /keys/{{.Key}}

guarantees:
  failover: true # one instance of the application is enough
  consistency: linearizable

defaults:
  writes: 500 # so that clients have read keys before Redis is killed
  max_recovery: 15s
