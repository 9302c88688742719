# engines: node
# Limits, namespaces, terminals, the resolver, isolated networks, included files and build settings.
mkdir part base
echo 'FROM bb:1' >base/Dockerfile
printf 'FROM keys-base AS wanted\nARG A\nENV BUILT=$A\nFROM bb:1\n' >App.dockerfile
echo 'WORD=included' >part/.env
echo 'a.label=1' >labels
cat >part/compose.yaml <<'END'
services:
  inner:
    image: bb:1
    command: sh -c 'echo ${WORD} >/tmp/who; httpd -h /tmp; exec /idle'
    scale: 2
    networks: [back]
    deploy: {resources: {limits: {memory: 32m, cpus: "0.25", pids: 50}}}
networks: {back: {internal: true}}
END
cat >compose.yaml <<'END'
include: [part/compose.yaml]
services:
  app:
    build: {context: ., dockerfile: App.dockerfile, target: wanted, args: {A: argument}}
    depends_on: [base]
    platform: linux/amd64
    labels: {note: any text}
    label_file: labels
    cpus: 0.5
    mem_limit: 64m
    mem_reservation: 16m
    tty: true
    stdin_open: true
    dns_search: [example.test]
    dns_opt: ["timeout:3"]
    networks: [default, back]
  base:
    build: base
    image: keys-base
    pull_policy: build
    cpu_period: 100000
    cpu_quota: 75000
    pid: host
    ipc: host
END
up
for service in app base inner; do
  inside $service 'cd /sys/fs/cgroup; cat cpu/cpu.cfs_quota_us memory/memory.limit_in_bytes 2>/dev/null || cat cpu.max memory.max'
done
inside inner 'find /sys/fs/cgroup -name pids.max | xargs cat'
inside app 'echo $BUILT; readlink /proc/1/fd/0; grep -o -e example.test -e timeout:3 /etc/resolv.conf'
compose ps -q inner | wc -l
eventually prints included inside app 'wget -qO- inner/who'
inside base "timeout 2 wget -qO- $(inside inner 'hostname -i')/who || echo isolated"
for service in app base; do
  for kind in pid ipc; do status prints "$(readlink /proc/self/ns/$kind)" inside $service "readlink /proc/self/ns/$kind"; done
done
