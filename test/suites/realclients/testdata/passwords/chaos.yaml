name: passwords
roles:
  db: {system: mysql, setup: sh -c 'mysql <"$0"' users.sql}
