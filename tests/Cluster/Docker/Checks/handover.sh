# engines: node
# One directory runs under Docker, then here, then under Docker again, and PostgreSQL keeps every row.
install -d -o 999 -g 999 data
cat >nginx.conf <<'END'
user app;
pid /tmp/pid;
events {}
http {
  resolver 127.0.0.11 valid=1s;
  server { location / { set $backend pages; proxy_pass http://$backend; } }
}
END
cat >compose.yaml <<'END'
services:
  db:
    image: postgres:15
    user: "999:999"
    stop_signal: SIGINT
    stop_grace_period: 2m
    environment: {PGDATA: /data/pg, POSTGRES_PASSWORD: secret}
    volumes: [./data:/data]
    healthcheck: {test: pg_isready -h 127.0.0.1, interval: 1s, start_period: 10m}
  migrate:
    image: postgres:15
    environment: {PGHOST: db, PGUSER: postgres, PGPASSWORD: secret}
    volumes: [./pages:/pages]
    command: >
      psql -qAt -v ON_ERROR_STOP=1 -o /pages/rows -c "create table if not exists t (n int)"
      -c "insert into t select generate_series(1, 1000)" -c "select count(*) from t"
    depends_on: {db: {condition: service_healthy}}
  pages:
    image: bb:1
    init: true
    command: httpd -f -h /pages
    volumes: [./pages:/pages:ro]
    depends_on: {migrate: {condition: service_completed_successfully}}
  proxy:
    image: bb:1
    command: /usr/sbin/nginx -c /nginx.conf -g "daemon off;"
    volumes: [./nginx.conf:/nginx.conf:ro]
END
rows=0
export ENGINE
for ENGINE in docker node docker; do
  up --wait
  eventually prints $((rows += 1000)) inside proxy 'wget -qO- 127.0.0.1/rows'
  compose exec -T db psql -qh /tmp -c 'insert into t values (0)'
  rows=$((rows + 1))
  quiet compose down -v
done
