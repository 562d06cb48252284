# Kinto on PostgreSQL. Clients create buckets and records. It has no invariant.
name: kinto
roles:
  web:
    command: "{{.Folder}}/../../../bin/tools/kinto/bin/pserve {{.Dir}}/kinto.ini"
    init: "{{.Folder}}/../../../bin/tools/kinto/bin/kinto migrate --ini {{.Dir}}/kinto.ini"
    holds_data: false
    depends_on: [db]
    files:
      kinto.ini: |
        [server:main]
        use = egg:waitress#main
        listen = {{.Address}}
        [app:main]
        use = egg:kinto
        kinto.storage_backend = kinto.core.storage.postgresql
        kinto.storage_url = postgresql+psycopg2://postgres@{{.Roles.db.Address}}/postgres
        kinto.permission_backend = kinto.core.permission.postgresql
        kinto.permission_url = postgresql+psycopg2://postgres@{{.Roles.db.Address}}/postgres
        kinto.userid_hmac_secret = test-secret
        multiauth.policies = basicauth
    setup:
      - PUT /v1/buckets/notes
      - PUT /v1/buckets/notes/collections/all
  db: {system: postgres}
headers: {Authorization: 'Basic {{base64 "user:test-password"}}', Content-Type: application/json}
operations:
  bucket: {request: POST /v1/buckets, body: '{"data": {"title": "{{.Key}}"}}'}
  record: {request: POST /v1/buckets/notes/collections/all/records, body: '{"data": {"text": "{{.Key}}"}}'}
