name: bank
roles:
  db:
    system: postgres
    setup: psql --file schema.sql
  pool:
    command: /usr/sbin/pgbouncer {{.Dir}}/pool.ini
    user: postgres # it refuses to run as root
    port: 6432
    holds_data: false
    depends_on: [db]
    files:
      users: '"postgres" ""'
      pool.ini: |
        [databases]
        * = host={{.Roles.db.Host}} port={{.Roles.db.Port}}
        [pgbouncer]
        listen_addr = {{.Host}}
        listen_port = {{.Port}}
        unix_socket_dir =
        auth_type = trust
        auth_file = {{.Dir}}/users
