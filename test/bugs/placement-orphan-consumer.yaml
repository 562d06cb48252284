# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "DELETE /allocations/* is half done if web → db: DELETE FROM consumers is lost"
signature: "half done: DELETE /allocations/*"
request: "web → db: DELETE FROM consumers"
checker: all_or_nothing
found_in: "campaign placement, cycle 6"
promised:
  guarantees:
    - all_or_nothing
system:
  name: placement
  description:
    path: test/applications/placement/placement.yaml
    sha256: "0717649ad3105aa1b93e0bf4aa9ee103cf56520a0d30ebf9d354ad2942e48fc4"
  set:
    test_command: "./suite"
    test_folder: "."
  fingerprint: aa596ca5c1d924878c9b33234d039e7d524d632df7a380bf02b44f35e053758d
  service_hash: "91856b1d223ff6aba89a6ed4e5c01baeb98fc32c57ffecb189b359af5dc43010"
  judging_hash: "8a886d4f0194c3471fbac02dc6913a97f3b940eb666ee59e8f8fa5db330ef343"
settings:
  workload: calls
  writes: 100
  concurrency: 8
  parallel: 2
schedule: "on operation \"DELETE /allocations/*\" reset_connections(node=web,direction=out,for=4s,peers=db,request=\"DELETE FROM consumers\",wait=1.2s,count=1) with(burst=1)"
cycles: 1
failed: 1
