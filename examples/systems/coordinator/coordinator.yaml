# A change feed and locks over HTTP, without client code.
name: coordinator
vars:
  feed: {default: sse, values: [poll, lines, sse], help: "long polling, JSON lines or server-sent events"}

node:
  command: python3 service.py {{.Host}} {{.Port}}
write: POST /put?key={{.Key}}&value={{.Value}}
delete: POST /delete?key={{.Key}}

watch:
  events:
    request: GET /{{.Vars.feed}}?after={{.Position}}
    # A poll has a list, a server-sent event has data, and a line is the change itself. Your service needs only one of these.
    result: '.changes[]? // .data // . | {position: .seq, key, value, too_old: .gone}'
  position: GET /head

lock:
  ttl: 1s
  acquire:
    request: POST /acquire?lock={{.Key}}&owner={{.Owner}}&ttl_ms={{.TTL.Milliseconds}}
    result: .token
  renew: POST /renew?lock={{.Key}}&owner={{.Owner}}&ttl_ms={{.TTL.Milliseconds}}
  release: POST /release?lock={{.Key}}&owner={{.Owner}}
