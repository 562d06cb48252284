# Gotify, a server for push messages, on MariaDB.
name: gotify
roles:
  web:
    command: "{{.Folder}}/../../../bin/tools/gotify/server"
    env:
      GOTIFY_SERVER_PORT: "{{.Port}}"
      GOTIFY_DATABASE_DIALECT: mysql
      GOTIFY_DATABASE_CONNECTION: root@tcp({{.Roles.db.Address}})/app?charset=utf8mb4&parseTime=True
      GOTIFY_DEFAULTUSER_PASS: made-up-password
      GOTIFY_PASSSTRENGTH: "4"
    ready: GET /health
    holds_data: false
    depends_on: [db]
  db: {system: mariadb}
headers: {Authorization: 'Basic {{base64 "admin:made-up-password"}}'}
operations:
  message:
    - &application {request: POST /application, body: '{"name": "{{.Key}}"}', save: {application: .id, token: .token}}
    - &message {request: POST /message, headers: {Authorization: "Bearer {{.Values.token}}"}, body: '{"message": "{{.Key}}"}'}
  delete_application:
    - *application
    - *message
    - DELETE /application/{{.Values.application}}
  delete_user:
    - {request: POST /user, body: '{"name": "{{.Key}}", "pass": "made-up-password", "admin": false}', save: {user: .id}}
    - {request: POST /client, headers: {Authorization: 'Basic {{base64 .Key ":made-up-password"}}'}, body: '{"name": "phone"}'}
    - DELETE /user/{{.Values.user}}
invariants:
  messages_are_kept: {each: message, request: "GET /application/{{.Values.application}}/message", result: "any(.messages[]; .message == $operation.key)"}
