# Each operation adds a category below the root of a catalog.
name: treebeard-add-child
vars:
  version: {default: 4.8.0, values: [4.8.0, 7.1.0]}
roles:
  web:
    init: treebeard-add-child-{{.Vars.version}} migrate {{.Roles.db.Host}}
    command: treebeard-add-child-{{.Vars.version}} serve {{.Roles.db.Host}} {{.Address}}
    holds_data: false
    depends_on: [db]
  db: {system: postgres}
headers: {Content-Type: application/x-www-form-urlencoded}
operations:
  add: {request: POST /categories, body: "parent=1&name={{.Key}}", save: {id: .id}}
invariants:
  categories_are_kept: {each: add, request: "GET /categories/{{.Values.id}}", result: .name == $operation.key}
