# Three nodes of PostgreSQL under Patroni, which elects their leader through one etcd.
name: patroni
version: /usr/bin/patroni --version

vars:
  bin_dir: /usr/lib/postgresql/15/bin

roles:
  etcd:
    serves: false
    holds_data: false
    command: etcd --data-dir data --listen-client-urls http://{{.Address}} --advertise-client-urls http://{{.Address}}
    port: 2379
  db:
    count: 3
    user: postgres
    command: /usr/bin/patroni {{.Dir}}/config.yaml
    port: 5432
    ports: {api: 8008}
    ready_timeout: 2m
    needs_peers: true
    files:
      config.yaml: |
        scope: chaos
        name: {{.Name}}
        etcd3: {host: "{{.Roles.etcd.Address}}"}
        restapi: {listen: "{{.Host}}:{{.Ports.api}}", connect_address: "{{.Host}}:{{.Ports.api}}"}
        watchdog: {mode: "off"}  # the device would be that of the host
        bootstrap:
          initdb: [data-checksums, wal-segsize: "1"]
          post_bootstrap: psql --command "CREATE TABLE kv (k text PRIMARY KEY, v text)"
          dcs:
            ttl: 20
            loop_wait: 1
            retry_timeout: 5
            synchronous_mode: true
            synchronous_mode_strict: true
            postgresql: {use_pg_rewind: true}
        postgresql:
          listen: "{{.Address}}"
          connect_address: "{{.Address}}"
          bin_dir: "{{.Vars.bin_dir}}"
          data_dir: "{{.Dir}}/data"
          authentication: {superuser: {username: postgres}, replication: {username: replicator}}
          pg_hba: [host all all all trust, host replication all all trust]
          basebackup: {checkpoint: fast}
          parameters: {unix_socket_directories: "", shared_buffers: 16MB, dynamic_shared_memory_type: mmap}

client:
  command: /usr/bin/python3 client.py
  timeout: 5s

guarantees:
  failover: true

defaults: {max_recovery: 2m, settle_timeout: 1m, parallel: 1}
