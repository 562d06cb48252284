# How chaosctl starts, uses and judges your application. Try it: chaosctl check-system [[.File]]
# docs/reference/keys.md lists all keys.
name: [[.Name]]

# 1. Check the roles. They find each other by their names, and on localhost with their ports.
roles:
  web:
    # It must stay in the foreground, and listen on 0.0.0.0 or {{.Address}}. It runs in an empty folder; files are found next to this one.
    command: [[.Command]][[if .IsExample]] # an example store: replace it[[end]]
    port: [[.Port]]
[[- if .EnvFile]]
    env_file: [[printf "%q" .EnvFile]]
[[- else]]
    # env_file: .env
[[- end]]
[[- if .Env]]
    env: # it wins over the file, and fits the servers below
[[- range $name, $value := .Env]]
      [[$name]]: [[printf "%q" $value]]
[[- end]]
[[- end]]
[[- if .HasStore]]
    [[if .IsExample]]# [[end]]holds_data: false[[if .IsExample]] # for an application that keeps its data in the servers below[[end]]
[[- end]]
[[- if .Needs]]
    depends_on: [ [[- .Needs -]] ]
[[- end]]
    # ready: GET /health
    # init: ./migrate
[[- range .Roles]]
  [[.]]
[[- else]]
  # db: {system: postgres, setup: psql --file schema.sql} # also give web holds_data: false and depends_on: [db]
[[- end]]
  # worker: {command: ./worker, port: none, serves: false}

# 2. Say what a client does. {{.Key}} is new each time.
operations:
  save: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}

# 3. Say what must stay true. This finds each acknowledged operation again; result can check the response with jq.
invariants:
  saves_are_kept: {each: save, request: "GET /keys/{{.Key}}"}
