# A front end submits Celery tasks through Redis. Each accepted task must be done in the end.
name: celery
vars:
  acks: {default: early, values: [early, late], help: whether a worker acknowledges a task before or after its work}

roles:
  web:
    holds_data: false
    depends_on: [redis]
    env: {REDIS: "{{.Roles.redis.Address}}"}
    command: /usr/bin/python3 tasks.py
  worker:
    serves: false
    port: none
    depends_on: [redis]
    env: {REDIS: "{{.Roles.redis.Address}}", ACKS: "{{.Vars.acks}}", PYTHONPATH: "{{.Folder}}", PYTHONDONTWRITEBYTECODE: 1}
    command: /usr/bin/python3 -m celery --app tasks worker --concurrency 4
    ready: {command: "/usr/bin/python3 -m celery --broker redis://{{.Roles.redis.Address}} inspect ping", timeout: 20s}
  redis: {system: redis}

operations:
  submit: PUT /tasks/{{.Key}}
invariants:
  tasks_are_done: {each: submit, request: "GET /tasks/{{.Key}}"}

defaults:
  max_recovery: 40s
  faults: ["after 1200ms kill(node=worker) with(writes=40)"] # the worker is busy by then
