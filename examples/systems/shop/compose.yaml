name: shop

x-app: &app
  image: ${APP_IMAGE:-localhost/shop-app}
  user: nobody
  volumes: [./shop.py:/app/shop.py:ro]
  depends_on:
    migrate: {condition: service_completed_successfully}

services:
  web:
    <<: *app
    command: python3 /app/shop.py web db ${BUG:-none}
    ports: ["127.0.0.1::8080"]
    deploy: {replicas: 2}
  worker:
    <<: *app
    command: python3 /app/shop.py worker db ${BUG:-none}
  db:
    image: &postgres ${DB_IMAGE:-localhost/shop-db}
    restart: unless-stopped
    environment: {POSTGRES_USER: shop, POSTGRES_HOST_AUTH_METHOD: trust}
    volumes: [data:/var/lib/postgresql/data]
    healthcheck: {test: pg_isready -h 127.0.0.1 -U shop -d postgres, interval: 1s, retries: 60}
  migrate:
    image: *postgres
    command: >-
      psql --host db postgres shop --command "
      CREATE TABLE IF NOT EXISTS accounts (name text PRIMARY KEY, balance int);
      INSERT INTO accounts VALUES ('customer', 1000000), ('shop', 0) ON CONFLICT DO NOTHING;
      CREATE TABLE IF NOT EXISTS orders (key text PRIMARY KEY, amount int, charges int DEFAULT 0);
      CREATE TABLE IF NOT EXISTS jobs (id serial PRIMARY KEY, key text)"
    depends_on:
      db: {condition: service_healthy}

volumes:
  data:
