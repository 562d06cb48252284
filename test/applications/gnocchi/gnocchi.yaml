# Gnocchi, a service for metrics, on PostgreSQL and Redis. Its own API tests are the load: chaosctl run --system gnocchi.yaml -- ./suite
name: gnocchi
roles:
  web:
    init: "{{.Folder}}/../../../bin/tools/gnocchi/bin/gnocchi-upgrade --sacks-number 2"
    command: "{{.Folder}}/../../../bin/tools/gnocchi/bin/gunicorn"
    files: # Gnocchi would read the arguments of gunicorn as its own
      gunicorn.conf.py: |
        bind = "{{.Address}}"
        threads = 4
        wsgi_app = "gnocchi.wsgi.api:application"
    env: &env
      OS_INDEXER__URL: postgresql+psycopg2://postgres@{{.Roles.db.Address}}/postgres
      OS_STORAGE__DRIVER: redis
      OS_STORAGE__REDIS_URL: redis://{{.Roles.redis.Address}}
      OS_METRICD__WORKERS: "1"
    ready: GET /
    holds_data: false
    depends_on: [db, redis]
  worker:
    command: "{{.Folder}}/../../../bin/tools/gnocchi/bin/gnocchi-metricd"
    env: *env
    port: none
    serves: false
    depends_on: [web]
  db: {system: postgres}
  redis: {system: redis}
