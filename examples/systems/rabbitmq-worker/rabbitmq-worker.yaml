# A front end publishes tasks to RabbitMQ, and a worker stores their results. Each accepted task must be done in the end.
name: rabbitmq-worker

roles:
  web:
    holds_data: false
    depends_on: [broker]
    command: /usr/bin/python3 tasks.py web {{.Roles.broker.Host}}
  worker:
    serves: false
    holds_data: true
    depends_on: [broker]
    command: /usr/bin/python3 tasks.py worker {{.Roles.broker.Host}}
  broker: {system: rabbitmq}

operations:
  submit: PUT /tasks/{{.Key}}
invariants:
  tasks_are_done: {each: submit, at: worker, request: "GET /tasks/{{.Key}}"}

defaults: {max_recovery: 1m, parallel: 1}
