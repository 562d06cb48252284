# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "file is half done if web → db: UPDATE directus_files gets the server error timeout"
signature: "half done: file"
request: "web → db: UPDATE directus_files"
checker: all_or_nothing
found_in: "campaign directus-file, cycle 1"
promised:
  guarantees:
    - all_or_nothing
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
schedule: "on operation \"file\" server_error(node=web,direction=out,for=4s,peers=db,request=\"UPDATE directus_files\",wait=1.2s,count=1,error=timeout) with(burst=1)"
cycles: 1
failed: 1
