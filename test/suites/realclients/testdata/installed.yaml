# Its steps fail unless the servers are as documented, and keep their data through a restart.
roles:
  app: {holds_data: false, depends_on: [db, queue, bus], command: "python3 -m http.server --bind {{.Host}} {{.Port}}"}
  db:
    system: mysql
    settings: {max_connections: 77}
    setup: mysql -e 'CREATE TABLE kept (a int); INSERT INTO kept VALUES (@@max_connections)'
    after_start: sh -c '{{.FirstStart}} || mysql -e "SELECT a FROM kept" | grep 77'
  queue:
    system: rabbitmq
    settings: {default_vhost: shop}
    after_start: /usr/lib/rabbitmq/bin/rabbitmqctl list_queues --vhost shop
  bus:
    system: nats
    settings: {max_payload: 7777}
    after_start: bash -c 'head -n 1 </dev/tcp/{{.Host}}/{{.Port}} | grep 7777.*jetstream'
operations: {get: GET /}
defaults: {max_recovery: 1m}
