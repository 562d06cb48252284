# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "The service does not recover: IO error while reading database header Another process or thread hold the requested lock Another ... lock on this database Another process or thread hold the requested lock Another process or thre"
signature: "outage: IO error while reading database header Another process or thread hold the requested lock Another ... lock on this database Another process or thread hold the requested lock Another process or thre"
operation: all
checker: recovery_time
found_in: "campaign unqlite-kv, cycle 1"
promised:
  guarantees:
    - durable
  max_recovery: 10s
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
  workload: inserts
  writes: 100
  concurrency: 8
schedule: "disk_error(node=0,call=read,file=data.db,during=start,count=1,for=1s)"
cycles: 2
failed: 2
