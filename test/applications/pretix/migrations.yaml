# The database of pretix before its last four migrations, for chaosctl crash-points.
roles:
  db:
    system: postgres
    env: &env
      DATA_DIR: /tmp/pretix
      PRETIX_DJANGO_SECRET: made-up-secret
      PRETIX_DATABASE_BACKEND: postgresql
      PRETIX_DATABASE_HOST: "{{.Roles.db.Host}}"
      PRETIX_DATABASE_NAME: postgres
      PRETIX_DATABASE_USER: postgres
    setup:
      - {command: "psql --quiet --single-transaction --file {{.Folder}}/../../../bin/tools/pretix/seed.sql", timeout: 1m}
      - {command: "{{.Folder}}/../../../bin/tools/pretix/bin/python -m pretix migrate pretixbase 0307 --skip-checks", timeout: 3m}
up:
  env: *env
