# Kafka in KRaft mode. Each node is a broker and a controller, and leads one partition at first. Run ./install once.
name: kafka

vars:
  acks: {default: all, values: [all, "1"], help: the replicas that have a record when it is acknowledged}

node:
  init: ["java @{{.Dir}}/jvm.options kafka.tools.StorageTool format -t chaosctl -c {{.Dir}}/server.properties"]
  command: java @{{.Dir}}/jvm.options kafka.Kafka {{.Dir}}/server.properties
  port: 9092
  ready_timeout: 5m
  needs_peers: true
  env: {CLASSPATH: "{{.Folder}}/../../../bin/tools/kafka/libs/*"}
  files:
    jvm.options: | # a small JVM, because all nodes share one host
      -Xmx192m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:-UsePerfData
      "-XX:SharedArchiveFile={{.Folder}}/../../../bin/tools/kafka/classes.jsa"
    server.properties: |
      process.roles=broker,controller
      node.id={{.Node}}
      controller.quorum.voters={{range $i, $host := .Hosts}}{{if $i}},{{end}}{{$i}}@{{$host}}:9093{{end}}
      controller.listener.names=CONTROLLER
      listeners=PLAINTEXT://{{.Address}},CONTROLLER://{{.Host}}:9093
      log.dirs={{.Dir}}/data
      log.cleaner.dedupe.buffer.size=2097152
      log.index.size.max.bytes=65536
      auto.create.topics.enable=false
      min.insync.replicas=2
      offsets.topic.num.partitions=3
      group.initial.rebalance.delay.ms=0
      broker.heartbeat.interval.ms=500
      broker.session.timeout.ms=4000

client:
  command: /usr/bin/python3 client.py {{.Nodes}} {{.Vars.acks}}
  routing: driver
  timeout: 10s

queue: {partitions: 3, groups: 1}

guarantees:
  delivery: at-least-once
  redelivery: 10s # a session expires, and the group rebalances
  failover: true
  synced: false # Kafka relies on its replicas instead of fsync

defaults: {max_recovery: 2m, parallel: 1, writes: 600}
