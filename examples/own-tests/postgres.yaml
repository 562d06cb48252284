name: bank
roles:
  db:
    system: postgres
