# To see whether this failure is fixed, run: chaosctl replay FILE
reproducer: 1
title: "A node cannot restart: _duckdb.Error: Corrupt database file: computed checksum * does not match stored checksum * in block at location * (in __init__)"
signature: "crash: _duckdb.Error: Corrupt database file: computed checksum * does not match stored checksum * in block at location * (in __init__)"
checker: crash_log
found_in: "campaign d-torn, cycle 1"
promised:
  guarantees:
    - durable
    - synced
system:
  name: duckdb-kv
  description:
    path: test/services/engines/duckdb-kv.yaml
    sha256: "952058a7d5c788112b8d9138d9dc6008512bc0f3dd2edccd470aa0eaa183e674"
  fingerprint: "410d08473d5600e86a6b6de793322c5ac1cf4b7109c6bfaa4b8ff82a0944af52"
  service_hash: f4b4a16bd0c63b7aeb8439ef6277d206b0e247e176c3bbf1e142092d615cadd8
  judging_hash: "3ec97ab79ae9c96bca5f0038be22efd7abcc31ff66891772b8f5a834f5b20c75"
settings:
  nodes: 1
  workload: inserts
  writes: 4
  concurrency: 1
schedule: "power_cut(torn=true) with(crash_points=all)"
cut_on:
  - model
cycles: 1
failed: 1
