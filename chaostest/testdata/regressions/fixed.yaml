reproducer: 1
signature: "check: always_fail"
system: {name: repaired}
settings: {nodes: 1, workload: pass, writes: 10}
schedule: none
cycles: 10
failed: 10
