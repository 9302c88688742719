# engines: node
# Restart policies, what a restart keeps, and what a second up starts again.
cat >compose.yaml <<'END'
x-base: &base {image: "bb:1", volumes: [./runs:/runs]}
services:
  once: {<<: *base, command: sh -c 'echo >>/runs/once'}
  failing: {<<: *base, command: sh -c 'echo >>/runs/failing; exit 3'}
  never: {<<: *base, restart: "no", command: sh -c 'echo >>/runs/never; exit 3'}
  twice: {<<: *base, restart: "on-failure:2", command: sh -c 'echo >>/runs/twice; exit 1'}
  server: {<<: *base, restart: "on-failure:1", expose: [80], command: sh -c 'echo >>/runs/server; exit 1'}
  always:
    <<: *base
    restart: always
    command: sh -c 'echo >>/kept; cp /kept /runs/always; [ $$(wc -l </kept) -lt 3 ] || exec /idle'
END
settled() { [ "$(cat runs/* | wc -l)" -ge "$1" ] && [ "$(compose ps --status exited -q | wc -l)" = 5 ]; }
up
eventually settled 11
wc -l runs/*
up
eventually settled 19
wc -l runs/*
compose ps --services --status running
