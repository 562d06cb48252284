name: subscriber
vars: {mode: correct}
roles:
  web: {command: "python3 -S subscriber.py web {{.Roles.feed.Host}} {{.Vars.mode}}"}
  feed: {holds_data: false, serves: false, command: python3 -S subscriber.py feed - -}
operations: {order: {request: "PUT /orders/{{.Key}}"}}
invariants: {tick_is_fresh: {request: GET /tick, result: .age < 0.4, when: eventually}}
