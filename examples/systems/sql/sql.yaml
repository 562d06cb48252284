# One node of PostgreSQL, through psycopg2.
name: sql
vars:
  synchronous_commit: {default: "on", values: ["on", "off"]}

node:
  user: postgres # it refuses to run as root
  port: 5432
  files: {hba.conf: host all all all trust}
  init: sh -c '$(pg_config --bindir)/initdb --no-sync --wal-segsize 1 --encoding UTF8 --username postgres data'
  command: >-
    sh -c 'rm -f data/postmaster.pid; exec $(pg_config --bindir)/postgres -D data -h {{.Host}} -p {{.Port}} -k ""
    -c hba_file=$PWD/hba.conf -c synchronous_commit={{.Vars.synchronous_commit}}'
  setup: {method: setup}

client: {command: /usr/bin/python3 client.py, timeout: 5s, routing: direct}

guarantees: {consistency: linearizable}
