# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "The service does not recover: no response"
signature: "outage: no response"
operation: all
checker: recovery_time
found_in: "campaign bee-queue-endless-loop, cycle 4"
promised:
  operations:
    - "its ready check"
    - submit
  max_recovery: 5s
system:
  name: bee-queue
  description:
    path: test/services/libraries/bee-queue.yaml
    sha256: "143ef4e56456d144478165192e34857d7a5a398d5a9e230c30d53dbcb050a695"
  fingerprint: b094e531331142eb3ba41bdc463a8fee286d4b8aa7cb80d6c20867c14391a391
  judging_hash: fcd7b346f664cf8f471419b30c29ccb89ce4076930bee451fe83d56bbc6cc6f1
settings:
  workload: operations
  writes: 100
  concurrency: 64
  max_recovery: 5s
  parallel: 2
schedule: "reset_connections(node=web,direction=out,for=8s,peers=db,request=\"EVALSHA *\") with(burst=100)"
cycles: 1
failed: 1
