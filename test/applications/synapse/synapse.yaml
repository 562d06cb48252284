# Synapse on PostgreSQL. Each operation sends a message to one room.
name: synapse
roles:
  web:
    command: >-
      {{.Folder}}/../../../bin/tools/synapse/bin/synapse_homeserver -c {{.Dir}}/home.yaml
    holds_data: false
    depends_on: [db]
    files:
      home.yaml: |
        server_name: test
        report_stats: false
        signing_key: ed25519 a AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA
        macaroon_secret_key: test-secret
        trusted_key_servers: []
        federation_domain_whitelist: []
        enable_registration: true
        enable_registration_without_verification: true
        bcrypt_rounds: 4
        rc_message: {per_second: 10000, burst_count: 10000}
        listeners: [{port: {{.Port}}, bind_addresses: [0.0.0.0], type: http, resources: [{names: [client]}]}]
        database:
          name: psycopg2
          args:
            user: postgres
            dbname: postgres
            host: {{.Roles.db.Host}}
            keepalives_idle: 10
            keepalives_interval: 10
            keepalives_count: 3
            # Keep-alive does not probe a connection whose query is not acknowledged. A retry may wait for a second such connection.
            tcp_user_timeout: 20000
    setup:
      - {request: POST /_matrix/client/v3/register, body: '{"username": "a", "password": "test-password", "auth": {"type": "m.login.dummy"}}', save: {token: .access_token}}
      - {request: POST /_matrix/client/v3/createRoom, body: "{}", save: {room: .room_id}}
  db: {system: postgres}
headers: {Authorization: "Bearer {{.Values.token}}"}
operations:
  send:
    request: PUT /_matrix/client/v3/rooms/{{.Values.room}}/send/m.room.message/{{.Key}}
    body: '{"msgtype": "m.text", "body": "{{.Key}}"}'
    save: {id: .event_id}
    retries: 3
invariants:
  messages_are_kept: {each: send, request: "GET /_matrix/client/v3/rooms/{{.Values.room}}/event/{{.Values.id}}", result: .content.body == $operation.key}
  sent_once:
    request: GET /_matrix/client/v3/rooms/{{.Values.room}}/messages?dir=b&limit=1000
    when: eventually
    result: '[.chunk[].content.body | values] | length == (unique | length)'
