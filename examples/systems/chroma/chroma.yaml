# One Chroma server with its default settings. A row is a document in one collection.
name: chroma
vars:
  home: {default: ../../../bin/tools/chroma, help: "the virtual environment with chromadb, relative to this file"}
  api: api/v2/tenants/default_tenant/databases/default_database/collections

node:
  command: "{{.Folder}}/{{.Vars.home}}/bin/chroma run --path data --host {{.Host}} --port {{.Port}}"
  env: {ANONYMIZED_TELEMETRY: "False"}
  ready: GET /api/v2/heartbeat
  setup: {request: "POST /{{.Vars.api}}", body: '{"name": "chaos", "get_or_create": true}', save: {collection: .id}}

write:
  request: POST /{{.Vars.api}}/{{.Values.collection}}/upsert
  body: '{"ids": ["{{.Key}}"], "documents": ["{{.Value}}"], "embeddings": [[{{len .Key}}, {{len .Value}}, {{.Client}}]]}'
  timeout: 5s
delete:
  request: POST /{{.Vars.api}}/{{.Values.collection}}/delete
  body: '{"ids": ["{{.Key}}"]}'
read_all:
  request: POST /{{.Vars.api}}/{{.Values.collection}}/get
  body: '{"include": ["documents", "embeddings"]}' # the embeddings make it open the vector index
  result: "[.ids, .documents] | transpose | map({key: .[0], value: .[1]})"

defaults: {max_recovery: 20s}
