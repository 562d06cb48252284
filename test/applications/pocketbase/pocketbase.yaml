# PocketBase on SQLite. Clients create records, upload files and replace them.
name: pocketbase
node:
  command: "{{.Folder}}/../../../bin/tools/pocketbase/pocketbase serve --http {{.Address}} --dir {{.Dir}}/pb_data --migrationsDir {{.Folder}}/pb_migrations --automigrate=false"
  init: "{{.Folder}}/../../../bin/tools/pocketbase/pocketbase superuser create admin@example.com made-up-password --dir {{.Dir}}/pb_data"
  ready: GET /api/health

# PocketBase fixes SQLite at synchronous=NORMAL, with which a power cut may undo the last commits.
guarantees: {synced: false}

operations:
  note: {request: POST /api/collections/notes/records, headers: {Content-Type: application/json}, body: '{"title": "{{.Key}}"}', save: {id: .id}}
  upload:
    request: POST /api/collections/documents/records
    headers: &form {Content-Type: multipart/form-data; boundary=PART}
    body: &first "--PART\r\nContent-Disposition: form-data; name=\"title\"\r\n\r\n{{.Key}}\r\n--PART\r\nContent-Disposition: form-data; name=\"file\"; filename=\"first.txt\"\r\n\r\nfirst {{.Key}}\r\n--PART--\r\n"
    save: {id: .id, file: .file}
  replace:
    - {request: POST /api/collections/documents/records, headers: *form, body: *first, save: {id: .id}}
    - request: PATCH /api/collections/documents/records/{{.Values.id}}
      headers: *form
      body: "--PART\r\nContent-Disposition: form-data; name=\"file\"; filename=\"second.txt\"\r\n\r\nsecond {{.Key}}\r\n--PART--\r\n"
      save: {file: .file}

invariants:
  notes_are_kept: {each: note, request: "GET /api/collections/notes/records/{{.Values.id}}", result: .title == $operation.key}
  uploads_are_kept: {each: upload, request: "GET /api/files/documents/{{.Values.id}}/{{.Values.file}}", result: '. == "first " + $operation.key'}
  replacements_are_kept: {each: replace, request: "GET /api/files/documents/{{.Values.id}}/{{.Values.file}}", result: '. == "second " + $operation.key'}
  records_have_their_files: {when: eventually, command: "/usr/bin/python3 broken_files.py {{.Address}}", result: ". == []", timeout: 30s}

defaults: {nodes: 1}
