# Miniflux on PostgreSQL. Each operation subscribes to a feed and marks it as read.
name: miniflux
roles:
  web:
    command: "{{.Folder}}/../../../bin/tools/miniflux-2.3.5/miniflux.app"
    holds_data: false
    depends_on: [db, site]
    env:
      DATABASE_URL: postgres://postgres@{{.Roles.db.Address}}/postgres?sslmode=disable
      LISTEN_ADDR: "{{.Address}}"
      RUN_MIGRATIONS: 1
      CREATE_ADMIN: 1
      ADMIN_USERNAME: admin
      ADMIN_PASSWORD: test-password
      FETCHER_ALLOW_PRIVATE_NETWORKS: 1
    setup:
      - {request: POST /v1/api-keys, headers: {Authorization: 'Basic {{base64 "admin:test-password"}}'}, body: '{"description": "chaos"}', save: {token: .token}}
  db: {system: postgres}
  site: {command: /usr/bin/python3 feeds.py, external: true}
headers: {X-Auth-Token: "{{.Values.token}}"}
operations:
  subscribe:
    - {request: POST /v1/feeds, body: '{"feed_url": "http://{{.Roles.site.Address}}/feeds/{{.Key}}", "category_id": 1}', save: {id: .feed_id}}
    - PUT /v1/feeds/{{.Values.id}}/mark-all-as-read
invariants:
  feeds_are_kept: {each: subscribe, request: "GET /v1/feeds/{{.Values.id}}/entries", result: '.total == 3 and .entries[0].feed.title == $operation.key'}
all_or_nothing: {except: [entries], strict: false} # a feed that was stored without its entries cannot be added again
known:
  - signature: "outage: no response"
    request: "web → db: *"
    note: queries have no timeout, so 20 silent connections empty the pool until TCP keep-alive ends them
