# Redis Cluster: three shards, each with a primary and a replica. Nodes 0 to 2 begin as the primaries.
name: redis-cluster
version: redis-server --version
placement: sharded

vars:
  no_failover: {default: "no", values: ["no", "yes"], help: whether replicas are forbidden to take over}

node:
  command: >-
    redis-server --bind {{.Host}} --cluster-announce-ip {{.Host}} --port 6379 --dir {{.Dir}} --protected-mode no
    --save "" --appendonly yes --appendfsync always --repl-diskless-sync-delay 0 --repl-ping-replica-period 1
    --cluster-enabled yes --cluster-node-timeout 2000 --cluster-require-full-coverage no
    --cluster-replica-validity-factor 0 --cluster-replica-no-failover {{.Vars.no_failover}}
  port: 6379
  needs_peers: true
  ready_timeout: 1m
  form_cluster:
    command: sh -c 'redis-cli --cluster create {{join " " .Nodes}} --cluster-replicas 1 --cluster-yes'
    timeout: 1m

client:
  command: /usr/bin/python3 client.py
  routing: driver # it follows redirections
  timeout: 3s

guarantees:
  copies: 1 # a shard goes on without its replica
  failover: true
  stale_reads: true # a replica shows nothing while it loads a snapshot

defaults:
  nodes: 6
  max_recovery: 15s
  settle_timeout: 30s
  parallel: 1
