services:
  my-app:
    image: ./app.tar
    command: python3 /src/store.py app
    restart: on-failure
    environment: {BRACES: "{{.Port}}"}
    expose: [8000]
    volumes: [./src:/src, shared:/shared]
  node0:
    image: ./app.tar
    command: python3 /src/store.py ${MODE:?}
    networks: {default: {aliases: [my_store]}}
    expose: [9000]
    volumes: [./src/store.py:/src/store.py:ro, data:/data, shared:/shared, ./made/certs:/certs]
    depends_on:
      format: {condition: service_completed_successfully}
  format:
    image: ./app.tar
    command: [python3, -c, "import os; os.mkdir('/data/keys'); os.mkdir('/shared/formatted'); os.makedirs('/made/certs/old')"]
    volumes: [data:/data, shared:/shared, ./made:/made]
volumes: {data: {}, shared: {}}
