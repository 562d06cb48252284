# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "Acknowledged writes are lost"
signature: "data loss"
disk: faulty
writes: newest
checker: acked_lost
found_in: "campaign unqlite-kv, cycle 18"
promised:
  guarantees:
    - durable
system:
  name: unqlite-kv
  description:
    path: test/services/engines/unqlite-kv.yaml
    sha256: cacdb9e2d19984ed97c1a1b5fe3af9df0cb82ad4784c28b83abf27edd658711e
  fingerprint: "86e8ada4ca19cf5425e7412a406cb113cc37cc457b82d55bfde11eb7744b8fd2"
  service_hash: "2397774c5b792061238ab91846575666d0f62132e64a91c1fa7e367a0976e7b3"
  judging_hash: "86d4bc476f49491eb64fe9b8f88c118e52489bc9914782c666b589d84313e0fc"
settings:
  nodes: 1
  workload: mixed
  writes: 100
  concurrency: 16
  parallel: 2
schedule: "disk_error(node=0,call=read,file=data.db_unqlite_journal,during=start,count=1,for=97ms) with(burst=4)"
cycles: 1
failed: 1
