# Each operation creates a record, and then edits or deletes it. The edit is conditional on the record's version.
operations:
  edit:
    - &create
      request: POST /v1/buckets/notes/collections/all/records
      body: '{"data": {"text": "{{.Key}}"}}'
      save: {id: .data.id, version: .data.last_modified}
    - request: PATCH /v1/buckets/notes/collections/all/records/{{.Values.id}}
      headers: {If-Match: '"{{.Values.version}}"'}
      body: '{"data": {"{{.Key}}": 1}}'
  remove:
    - *create
    - DELETE /v1/buckets/notes/collections/all/records/{{.Values.id}}
