name: bank
roles:
  db: {system: postgres, setup: psql --file schema.sql}
