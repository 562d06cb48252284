# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "The invariant repositories_are_kept is broken"
signature: "invariant: repositories_are_kept"
disk: power_cut
writes: newest
role: web
checker: repositories_are_kept
found_in: "campaign gitea-power2, cycle 1"
promised:
  guarantees:
    - durable
    - repositories_are_kept
    - synced
  operations:
    - comment
    - file
    - issue
    - "its ready check"
    - repository
system:
  name: gitea
  description:
    path: test/applications/gitea/gitea.yaml
    sha256: bfe601c20dd9b0c9b3484c134d1fe050aef92b9007c62091a3b0e583420d0df9
  fingerprint: d53d46b103315327d89c8fd41a206574999339b2a5410838efa9bab2cb9fd292
  service_hash: "6189dd2971a321f32bd66a3eeac6761005236f8b08893a3fa1123b5460761ed3"
  judging_hash: c8cff243f0d757b2f32a6eaa79ab4151227808944cdad8f60418f2e5cc927c68
settings:
  workload: operations
  writes: 20
  concurrency: 3
schedule: "power_cut(node=web)"
cut_on:
  - model
cycles: 1
failed: 1
