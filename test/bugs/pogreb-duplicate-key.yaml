# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "Acknowledged writes are lost"
signature: "data loss"
disk: intact
checker: lost_update
found_in: "campaign p-dup5, cycle 6"
promised:
  guarantees:
    - durable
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
  workload: large-values
  writes: 200
  concurrency: 32
before:
  - none
  - none
  - none
  - none
  - none
schedule: none
cycles: 11
failed: 1
