name: jobapp
vars:
  bug:
    default: none
    help: the planted bug
    values: [none, enqueue_after_commit, new_key_per_attempt, pool_leak, receipts_follow_clock,
      rejection_counts_as_paid, replay_twice, running_jobs_orphaned, sync_error_ignored,
      finish_counted_twice, partial_write_kept, read_error_ends_replay, seen_before_stored]
roles:
  web:
    count: 2
    holds_data: false
    depends_on: [store, payments]
    command: >-
      jobapp -role web -listen {{.Address}} -bug {{.Vars.bug}}
      -store {{.Roles.store.Address}} -payments {{.Roles.payments.Address}}
  store:
    serves: false
    command: jobapp -role store -listen {{.Address}} -dir {{.Dir}} -bug {{.Vars.bug}}
  payments:
    serves: false
    command: jobapp -role payments -listen {{.Address}} -dir {{.Dir}} -bug {{.Vars.bug}}
  worker:
    count: 2
    port: none
    serves: false
    depends_on: [store, payments]
    command: >-
      jobapp -role worker -bug {{.Vars.bug}}
      -store {{.Roles.store.Address}} -payments {{.Roles.payments.Address}}
operations:
  order: {request: POST /orders, body: '{"id": "{{.Key}}", "amount": {{random 1 9}}}', retries: 2}
invariants:
  orders_are_kept:
    request: GET /orders
    result: .orders as $orders | all($acked[]; $orders[.key].amount == .body.amount)
  books_balance:
    request: GET /audit
    result: .uncharged == 0 and .overcharged == 0 and .shared_receipts == 0 and .revenue_gap == 0
  all_orders_paid: {request: GET /audit, result: .unpaid == 0, when: eventually}
guarantees: {copies: 1}
traffic: {http: true}
defaults: {max_recovery: 10s}
