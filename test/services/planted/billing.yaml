name: billing
vars:
  bug: {default: none, values: [none, pool_leak_on_rollback, commit_retry, cache_reconnect, outbox_gap, new_key, shutdown_cancel, no_timeout]}
roles:
  api:
    count: 2
    holds_data: false
    depends_on: [db]
    command: billing -role api -listen {{.Address}} -db {{.Roles.db.Address}} -bug {{.Vars.bug}}
  worker:
    serves: false
    port: none
    depends_on: [db]
    command: billing -role worker -db {{.Roles.db.Address}} -provider {{.Roles.provider.Address}} -bug {{.Vars.bug}}
  db:
    system: postgres
    setup: psql --single-transaction --set ON_ERROR_STOP=1 --file {{.Folder}}/testdata/billing/schema.sql
  provider:
    external: true
    command: billing -role provider -listen {{.Address}}
operations:
  invoice: {request: "PUT /invoices/{{.Key}}", body: '{"customer": "c{{random 1 100}}", "amount": {{random 1 99}}}', weight: 3, retries: 2}
  credit: {request: POST /credits, body: '{"customer": "c{{random 1 100}}", "amount": {{random 1 9}}, "note": "{{.Key}}"}'}
  change_plan: {request: "PUT /customers/c{{random 1 100}}", body: '{"plan": {{random 1 9}}}'}
  view_plan: {request: "GET /customers/c{{random 1 100}}", weight: 3}
invariants:
  invoices_are_kept: {each: invoice, request: "GET /invoices/{{.Key}}", result: .amount == $operation.body.amount}
  credited_once: {each: credit, request: "GET /credits/{{.Key}}", result: .amount == $operation.body.amount}
  charged_once: {at: provider, request: GET /summary, result: ".charged_twice == []"}
  invoices_get_paid: {request: GET /audit, result: ".unpaid == []", when: eventually}
  plans_are_fresh: {request: GET /audit, result: ".stale_plans == []", when: eventually}
defaults: {max_recovery: 20s}
