# A page that counts its visits in PostgreSQL. docs/compose.md says how to run it.
name: visits

services:
  web:
    build: web
    ports: ["8000:8080"]
    environment:
      PGHOST: db
      GREETING: ${GREETING:-Hello}
    env_file: database.env
    init: true
    depends_on:
      schema: {condition: service_completed_successfully}

  schema:
    image: postgres:15
    command: psql -h db -v ON_ERROR_STOP=1 -f /schema.sql
    env_file: database.env
    volumes: ["./schema.sql:/schema.sql:ro"]
    depends_on:
      db: {condition: service_healthy}

  db:
    image: postgres:15
    user: postgres
    environment:
      PGDATA: /data/postgres
    env_file: database.env
    volumes: ["data:/data"]
    healthcheck:
      test: pg_isready -h 127.0.0.1
      interval: 5s

volumes:
  data:
