name: bank
vars:
  bugs: none
roles:
  api: {holds_data: false, command: "python3 -S bank.py api {{.Roles.ledger.Address}} {{.Vars.bugs}}"}
  ledger: {serves: false, command: python3 -S bank.py ledger}
guarantees: {durable: false}
headers: {X-User: "{{.Client}}"}
operations:
  credit: {request: "PUT /credit/{{.Key}}", refused: [423]}
  debit: {request: "PUT /debit/{{.Key}}", refused: [423]}
  note: {request: "PUT /note/{{.Key}}", refused: [423]}
invariants:
  booked_once: {at: ledger, request: GET /twice, result: length == 0}
  all_are_booked: {at: ledger, request: GET /all, result: "[$acked[].key] - . == []"}
