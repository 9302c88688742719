# engines: remote
# The keys of a service that its process can see.
echo FROM_FILE=file >vars.env
echo secret >secret.txt
cat >compose.yaml <<'END'
services:
  base:
    image: bb:1
    profiles: [unused]
    environment: {INHERITED: "yes"}
  app:
    extends: base
    profiles: !reset []
    entrypoint: [sh, -c]
    command: ['trap "echo INT >>/out/log; exit" INT; touch /out/up; sleep 3600 & wait']
    env_file: vars.env
    working_dir: /tmp
    hostname: box
    extra_hosts: ["other:192.0.2.1"]
    group_add: ["44"]
    cap_drop: [ALL]
    cap_add: [CHOWN]
    security_opt: [no-new-privileges:true]
    sysctls: {net.core.somaxconn: 321}
    shm_size: 8m
    stop_signal: SIGINT
    stop_grace_period: 2m
    secrets: [key]
    configs: [{source: text, target: /etc/text}]
    volumes: [out:/out]
    post_start: [{command: sh -c 'echo post_start >>/out/log'}]
    pre_stop: [{command: sh -c 'echo pre_stop >>/out/log'}]
  locked:
    image: bb:1
    user: app
    init: true
    read_only: true
    network_mode: none
    volumes: [out:/out:ro, {type: volume, source: empty, target: /var, volume: {nocopy: true}}, filled:/usr/sbin]
volumes: {out: {}, empty: {}, filled: {}}
secrets: {key: {file: secret.txt}}
configs: {text: {content: "config\n"}}
END
up
eventually inside app 'ls /out/up /out/log'
inside app 'echo $INHERITED $FROM_FILE $PWD $(hostname) $(id -G) $(grep other /etc/hosts) $(df /dev/shm | grep -o 8192)
  grep -E "CapBnd|NoNewPrivs" /proc/1/status; cat /proc/sys/net/core/somaxconn /run/secrets/key /etc/text'
quiet compose stop app
inside locked 'id -un; touch /tmp/a || echo read-only; grep -c "^idle" /proc/1/comm; ls /var /usr/sbin; cat /out/log'
compose exec -u root locked id -u
