# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "pay breaks paid_in_full_means_paid if the response to web → db: COMMIT after UPDATE pretixbase_orderpayment is lost"
signature: "invariant: paid_in_full_means_paid"
request: "web → db: COMMIT after UPDATE pretixbase_orderpayment"
checker: paid_in_full_means_paid
found_in: "campaign pretix-1, cycle 4"
promised:
  guarantees:
    - paid_in_full_means_paid
  operations:
    - cancel
    - "its ready check"
    - order
    - pay
system:
  name: pretix
  description:
    path: test/applications/pretix/pretix.yaml
    sha256: "74277ec1b9f46a2b3e4cfe502fb86eed7cfb96652bc4e079622f0c5a49239626"
  fingerprint: "3d6acdef61d77aeefd87d9e1306b8967230281fa707d5ea14f0dca6136fac6f4"
  service_hash: bbbdc55dab8b6d70c0f6edb062d2a13ca18c5658d94028cec6aaa04776726f9c
  judging_hash: "8b494e099683d4a6f9e54bb1177a6e40aa8464de7f9b4b26a874bf3803950019"
settings:
  workload: operations
  writes: 100
  concurrency: 1
  parallel: 2
schedule: "on operation \"pay\" drop_acks(node=web,direction=out,for=4s,peers=db,request=\"COMMIT after UPDATE pretixbase_orderpayment\",wait=3.412s,count=1,end=close) with(burst=1)"
cycles: 1
failed: 1
