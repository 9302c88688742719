# engines: node
# During a start-first update, no call by a stack's name fails.
mkdir out
touch out/may-listen-1
cat >compose.yaml <<'END'
version: "3.8"
services:
  api:
    image: bb:1
    command: sh -c 'echo ${V} | tee /tmp/v >/out/started; until [ -e /out/may-listen-${V} ]; do sleep 0.2; done; httpd -h /tmp; trap "touch /out/stopped-${V}; exit" TERM; sleep 3600 & wait'
    volumes: ["./out:/out"]
    healthcheck: {test: wget -qO- 127.0.0.1/v, interval: 1s, timeout: 1m, start_period: 10m}
    deploy: {endpoint_mode: dnsrr, update_config: {order: start-first}}
  client:
    image: bb:1
    stop_signal: SIGKILL
    command: sh -c 'while sleep 0.1; do wget -qO- api/v || echo failed; done >>/out/calls'
    volumes: ["./out:/out"]
    deploy: {endpoint_mode: dnsrr}
END
called() { [ "$(wc -l <out/calls)" -ge 20 ]; }
export V=1
deploy
eventually grep -q 1 out/calls
V=2 deploy &
eventually grep 2 out/started
: >out/calls
eventually called
sort -u out/calls
touch out/may-listen-2
eventually grep -q 2 out/calls
wait $!
eventually test -e out/stopped-1
sort -u out/calls
