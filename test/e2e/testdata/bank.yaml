name: bank
vars:
  bugs: none
roles:
  api: {holds_data: false, command: "python3 -S bank.py api {{.Roles.ledger.Address}} {{.Vars.bugs}}"}
  ledger: {serves: false, command: python3 -S bank.py ledger}
guarantees: {durable: false}
operations:
  credit: {request: "PUT /credit/{{.Key}}"}
  debit: {request: "PUT /debit/{{.Key}}"}
  note: {request: "PUT /note/{{.Key}}"}
invariants:
  booked_once: {at: ledger, request: GET /twice, result: length == 0}
  all_are_booked: {at: ledger, request: GET /all, result: "[$acked[].key] - . == []"}
