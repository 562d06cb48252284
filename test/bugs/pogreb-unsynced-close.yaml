# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "Acknowledged writes are lost"
signature: "data loss"
disk: power_cut
writes: newest
checker: acked_lost
found_in: "campaign p-close, cycle 1"
promised:
  guarantees:
    - durable
    - synced
system:
  name: pogreb
  description:
    path: test/services/engines/pogreb.yaml
    sha256: faeebf3a5910b011f8eb3128579d8d87cc504e002fb5e8a10d2bb37fc70d9932
  fingerprint: "14ab3a7c14a4b3d08c2d9b87d53bcd72ae3a5599e459fd4c649ddc3796daae9a"
  service_hash: "7c599e47a69c9ff4fef25d947ac26918934bc9e429b4f000c41fe3f663780f6c"
  judging_hash: "86d4bc476f49491eb64fe9b8f88c118e52489bc9914782c666b589d84313e0fc"
settings:
  nodes: 1
  workload: inserts
  writes: 3
  concurrency: 1
schedule: "power_cut with(crash_points=all)"
cut_on:
  - model
cycles: 1
failed: 1
