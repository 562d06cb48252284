# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "attach is stored with a surplus if delete runs before web → db: INSERT INTO attachment"
signature: "stored with a surplus: attach"
operation: attach
request: "race: step 2 with step 2 of delete"
checker: all_or_nothing
found_in: "campaign memos, cycle 4"
promised:
  guarantees:
    - all_or_nothing
  operations:
    - attach
    - comment
    - delete
    - "its ready check"
    - memo
    - space
    - token
system:
  name: memos
  description:
    path: test/applications/memos/memos.yaml
    sha256: "204a01f927d0d107800f0fa1e68d17688163411144208f86cf4c761f4c14b652"
  fingerprint: "40cef6f2fa440753c07a0bfb652ac1ce21d6a0441ca31561106a520862dd73e9"
  service_hash: a25f1df8b4388c5be6aa3f4df72327d3ed7c78b113bbf2771bc54a450d3352ef
  judging_hash: "2840bdd5aebcf2339a6145f5cd75d415c14f802e2bf3dcaa1b73857b4a03334b"
settings:
  workload: operations
  writes: 100
  concurrency: 1
  parallel: 2
schedule: "on operation \"attach\" race(step=2,second=delete,second_step=2,holds=first) with(burst=1)"
cycles: 1
failed: 1
