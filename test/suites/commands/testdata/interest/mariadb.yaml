name: bank
roles:
  db:
    system: mariadb
    setup: sh -c 'mariadb <"$0"' schema.sql
