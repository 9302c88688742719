# engines: node
# Slots, replacement of an unhealthy task, and rollback. The tasks report through files.
mkdir out
cat >compose.yaml <<'END'
version: "3.8"
services:
  db:
    image: bb:1
    command: sh -c 'echo >>/store/starts; echo $$SLOT $$(wc -l </store/starts) >>/out/slots; exec /idle'
    environment: {SLOT: "{{.Service.Name}}.{{.Task.Slot}}"}
    volumes: ["store:/store", "./out:/out"]
    deploy: {replicas: 2, endpoint_mode: dnsrr}
  api:
    image: bb:1
    command: sh -c 'echo ${V} $$(ls /tmp) >>/out/api; exec /idle'
    volumes: ["./out:/out"]
    healthcheck:
      test: mv /out/hung /tmp; test ${V} = good -a ! -e /tmp/hung && echo >>/out/healthy
      interval: 1s
      timeout: 1m
      retries: 2
    deploy:
      endpoint_mode: dnsrr
      restart_policy: {delay: 1s}
      update_config: {failure_action: rollback}
volumes: {store: {name: "store-{{.Task.Slot}}"}}
END
lines() { [ "$(grep -c "$1" "out/$2")" -ge "$3" ]; }
settle() {
  [ "$ENGINE" = docker ] || quiet "$ORCH" rollout status -n "$PROJECT" deploy/api
  : >out/healthy
  eventually lines '' healthy 2
}
export V=good
deploy
eventually lines . slots 2
sort out/slots
settle
touch out/hung
eventually lines good api 2
settle
V=bad deploy || true # orch may already report the rollback
eventually lines good api 3
uniq out/api
