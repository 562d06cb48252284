reproducer: 1
title: "Acknowledged writes are lost"
signature: "data loss"
checker: acked_lost
system:
  name: store
schedule: "kill"
cycles: 10
failed: 10
