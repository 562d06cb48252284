# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "The invariant jobs_are_done is broken"
signature: "invariant: jobs_are_done"
disk: intact
checker: jobs_are_done
found_in: "campaign saq-swept-live-job, cycle 1"
promised:
  guarantees:
    - durable
    - jobs_are_done
  operations:
    - "its ready check"
    - submit
system:
  name: saq-jobs
  description:
    path: test/services/libraries/saq-jobs.yaml
    sha256: "291074e85e61e8ebf51d8282ff65d296b994f225ea9d582c4e2c56219326d71f"
  fingerprint: "936411923f32a456af4664f33347fce9ab0e8a9e05c4436d33a1e5a57a96ffbf"
  judging_hash: "1340c217990ac1a9827f17e39db21610d6b95b9d8bc720d5d9c95ae70682b586"
settings:
  workload: operations
  writes: 100
  concurrency: 32
  max_recovery: 10s
  parallel: 2
schedule: "none with(load=2s,burst=40)"
cycles: 1
failed: 1
