# OpenStack Placement on PostgreSQL. Its own API tests are the load: chaosctl run --system placement.yaml -- ./suite
name: placement
roles:
  web:
    init: "{{.Folder}}/../../../bin/tools/placement/bin/placement-manage --config-file {{.Dir}}/placement.conf db sync"
    command: "{{.Folder}}/../../../bin/tools/placement/bin/gunicorn --bind {{.Address}} --threads 4 placement.wsgi.api:application"
    env: {OS_PLACEMENT_CONFIG_DIR: "{{.Dir}}"}
    files:
      placement.conf: |
        [api]
        auth_strategy = noauth2
        [placement_database]
        connection = postgresql+psycopg2://postgres@{{.Roles.db.Address}}/postgres
    ready: GET /
    holds_data: false
    depends_on: [db]
  db: {system: postgres}
