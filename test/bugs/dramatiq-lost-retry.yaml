# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "The invariant jobs_are_done is broken"
signature: "invariant: jobs_are_done"
disk: intact
checker: jobs_are_done
found_in: "campaign dramatiq-lost-retry, cycle 1"
promised:
  guarantees:
    - durable
    - jobs_are_done
  operations:
    - "its ready check"
    - submit
system:
  name: dramatiq-jobs
  description:
    path: test/services/libraries/dramatiq-jobs.yaml
    sha256: ae5e6105f7523c7ce5c2e0ab6117166a12d11031b635f0f9bf40e7c335e6ae48
  fingerprint: "8efd9ca2a7d32b5d77241a7028c4c9f431ad58cde9d21a30372439db27a85816"
  judging_hash: "1340c217990ac1a9827f17e39db21610d6b95b9d8bc720d5d9c95ae70682b586"
settings:
  workload: operations
  writes: 100
  concurrency: 32
  parallel: 2
schedule: "after 300ms reset_connections(node=worker,direction=out,for=2s,peers=db,request=\"*\") with(load=1s)"
cycles: 2
failed: 2
