# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "delete_user is acknowledged, but incomplete if the response to web → db: DELETE FROM clients is lost"
signature: "acknowledged, but incomplete: delete_user"
operation: delete_user
request: "web → db: DELETE FROM clients"
checker: all_or_nothing
found_in: "campaign gotify, cycle 6"
promised:
  guarantees:
    - all_or_nothing
  operations:
    - delete_application
    - delete_user
    - "its ready check"
    - message
system:
  name: gotify
  description:
    path: test/applications/gotify/gotify.yaml
    sha256: ff6041e149cf43f576b82bd18936faa598f766b0c5fb45f3e7c258d85876cc94
  fingerprint: f44b8e7b67e0128c00df8f885933b4b24a9d05b61499bd4ba0eb4b99e78efcb9
  service_hash: af52d1abd3321ec0a6d413c061497a95fe234ba0d27477abeed397ef269a44c2
  judging_hash: "609ed99058187a78dd56ae63012b898deab21edf8ac8588ac550f856de5e98d4"
settings:
  workload: operations
  writes: 100
  concurrency: 1
  parallel: 2
schedule: "on operation \"delete_user\" drop_acks(node=web,direction=out,for=4s,peers=db,request=\"DELETE FROM clients\",wait=1.2s,count=1,end=close) with(burst=1)"
cycles: 1
failed: 1
