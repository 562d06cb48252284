# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "The invariant files_are_kept is broken"
signature: "invariant: files_are_kept"
disk: power_cut
writes: newest
role: web
checker: files_are_kept
found_in: "campaign directus-power, cycle 1"
promised:
  guarantees:
    - durable
    - files_are_kept
    - synced
  operations:
    - article
    - collection
    - file
    - "its ready check"
system:
  name: directus
  description:
    path: test/applications/directus/directus.yaml
    sha256: "45f1c3288f82699ad59b06951a6f1429ee4ac40f62d8b4fb82c606498fad99de"
  fingerprint: b0e5856b4077f7f0973b531c09aa7ddddb2d335d603708bafe52b2ba6c9a626c
  service_hash: "8a876ca3cfd1cff805cfa15fec85320497463acd2f3b018df623b966b5f5d1c0"
  judging_hash: "9060e2a8f52bd7daf8a5bbb96d44cef0036846442dccaa86799227717038111f"
settings:
  workload: operations
  writes: 20
  concurrency: 3
schedule: "power_cut(node=web)"
cut_on:
  - model
cycles: 1
failed: 1
