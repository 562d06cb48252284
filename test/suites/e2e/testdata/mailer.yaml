name: mailer
vars:
  seconds: "0"
  bug: none
roles:
  queue: {command: python3 -S mailer.py server}
  provider: {external: true, command: python3 -S mailer.py server}
  worker:
    serves: false
    port: none
    command: python3 -S mailer.py worker {{.Roles.queue.Address}} {{.Roles.provider.Address}} {{.Vars.seconds}} {{.Vars.bug}}
guarantees: {durable: false}
operations:
  send: {request: "PUT /mails/{{.Key}}"}
invariants:
  mails_are_sent: {request: GET /waiting, result: length == 0, when: eventually}
