# engines: node
# The order of starts and stops.
cat >serve <<'END'
trap 'sleep $2; rm /up; echo stop $1 >>/log/order; exit' TERM
sleep $3; echo start $1 >>/log/order; touch /up
sleep 3600 & wait
END
cat >compose.yaml <<'END'
x-base: &base {image: "bb:1", volumes: [./log:/log, ./serve:/serve:ro], stop_grace_period: 2m}
x-check: &check {test: test -e /up, interval: 1s, start_period: 5m}
services:
  web:
    <<: *base
    command: sh /serve web 0.5 0
    healthcheck: *check
    depends_on: {migrate: {condition: service_completed_successfully}}
  migrate:
    <<: *base
    command: sh -c 'echo migrate >>/log/order'
    depends_on: {db: {condition: service_healthy}}
  db: {<<: *base, command: sh /serve db 0 0.5, healthcheck: *check}
END
mkdir log
for step in 'up --wait' 'up -d' stop 'start --wait' down; do
  echo "-- $step" >>log/order
  quiet compose $step
done
cat log/order
