# A store that speaks only gRPC.
name: grpc
vars:
  synchronous: {default: FULL, values: [FULL, "OFF"], help: OFF responds without fsync}

node:
  command: /usr/bin/python3 server.py {{.Address}} {{.Vars.synchronous}}

client: {command: /usr/bin/python3 client.py, timeout: 5s, routing: direct}

guarantees: {consistency: linearizable}
