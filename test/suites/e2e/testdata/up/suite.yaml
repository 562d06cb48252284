name: suite
roles:
  cache: {system: redis, ready_timeout: 2m}
  db: {system: postgres, ready_timeout: 2m}
up:
  env:
    DATABASE_URL: postgresql://postgres@{{.Roles.db.Address}}/postgres
