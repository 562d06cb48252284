# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "The invariant records_have_their_files is broken"
signature: "invariant: records_have_their_files"
checker: records_have_their_files
found_in: "campaign pocketbase-plain, cycle 1"
promised:
  guarantees:
    - records_have_their_files
  operations:
    - "its ready check"
    - note
    - replace
    - "the invariant records_have_their_files"
    - upload
system:
  name: pocketbase
  description:
    path: test/applications/pocketbase/pocketbase.yaml
    sha256: cb0553c574d0da8751e5f4e3cee980e16342c8a9a07dd4ff80dc0fa4a0eb40e2
  fingerprint: "6349343f87994d5aa3c93254d852e8a48306c7857005150ed16990ee78b1d96a"
  service_hash: "666ff7f58a5a1282b14d21780613b2824461de7caa311df40f48d563ae023909"
  judging_hash: e634e4059801b29e621cf73caa165aeb201c75213317e944c7e0a30065c94d50
settings:
  nodes: 1
  workload: operations
  writes: 100
  concurrency: 16
schedule: "on idle power_cut with(burst=500)"
cut_on:
  - model
cycles: 3
failed: 3
