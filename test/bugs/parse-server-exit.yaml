# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "A node crashes: Error: Connection terminated unexpectedly if the response to web → db: BEGIN is lost"
signature: "crash: Error: Connection terminated unexpectedly"
request: "web → db: BEGIN"
checker: unexpected_exit
found_in: "campaign parse-server, cycle 3"
promised:
  operations:
    - album
    - install
    - "its ready check"
    - play
    - playlist
    - signup
system:
  name: parse-server
  description:
    path: test/applications/parse-server/parse-server.yaml
    sha256: "57c26928cc1e59462c571a7504fefffc3d0e8241b858a7d4117448048f2401fa"
  fingerprint: "5d53eddc1258d41525ada5b4f98bbde746da45c161e2be1d2d68e5a04611c6ec"
  service_hash: eb8049b3d512440effbc674c4dfd43dbe26043730870befcc6d9e78403f6fea4
  judging_hash: "4deed2dee126e955e710107957143e43a29245a9e3c9495fbc57783a6a9cca4a"
settings:
  workload: operations
  writes: 100
  concurrency: 1
  parallel: 2
schedule: "on operation \"album\" drop_acks(node=web,direction=out,for=4s,peers=db,request=BEGIN,wait=1.2s,count=1,end=close) with(burst=1,allowance=5s)"
cycles: 1
failed: 1
