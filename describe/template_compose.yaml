# Try this description with: chaosctl check-system [[.File]]
name: [[.Name]]
compose:
  files: [ [[- printf "%q" .Compose -]] ]
  jobs: [ [[- .Jobs -]] ] # further services that run once and exit[[if .Jobs]]; guessed because their names say so, and they have no port[[end]]
  skip: [] # services that the test does not need
  ignore: [] # unsupported keys that do not matter to you

# 1. Check these guesses. Clients use the services that serve. Each service that holds data has a copy of the same data.
roles:
[[- range .Roles]]
  [[.]]
[[- end]]

# 2. Say what a client does, and what must stay true. {{.Key}} is new each time. In place of a request, give a command.
operations:
  save: {request: "PUT /keys/{{.Key}}", body: "{{.Value}}"}
invariants:
  saves_are_kept: {each: save, request: "GET /keys/{{.Key}}"}

# 3. Say what the service guarantees.
guarantees:
  synced: true # an acknowledged write survives a power cut
  failover: false # with true, replicas must take over from a killed one
defaults:
  max_recovery: 30s # until it works again after a fault
