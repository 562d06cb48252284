name: zookeeper

vars:
  trust_empty: "true"  # with false, a new node may not start after a power cut: see README.md

node:
  # The two JVM options shorten the start. Debian's jar names no logger.
  command: >-
    /usr/bin/java -Xmx256m -XX:TieredStopAtLevel=1 -XX:+UseSerialGC
    -cp /usr/share/java/zookeeper.jar:/usr/share/java/slf4j-simple.jar
    org.apache.zookeeper.server.quorum.QuorumPeerMain {{.Dir}}/zoo.cfg
  port: 2181
  ready_timeout: 2m
  needs_peers: true
  files:
    myid: "{{add .Node 1}}"
    zoo.cfg: |
      dataDir={{.Dir}}
      clientPort={{.Port}}
      tickTime=500
      initLimit=40
      syncLimit=5
      maxClientCnxns=0
      preAllocSize=1024
      snapCount=200
      admin.enableServer=false
      snapshot.trust.empty={{.Vars.trust_empty}}
      {{range $i, $name := .Names}}server.{{add $i 1}}={{$name}}:2888:3888
      {{end}}

client:
  command: /usr/bin/python3 client.py
  timeout: 5s

guarantees:
  failover: true
  consistency: linearizable

defaults:
  max_recovery: 1m
  settle_timeout: 1m
  parallel: 1
