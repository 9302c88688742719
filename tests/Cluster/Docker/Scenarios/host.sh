# engines: node
cat >compose.yaml <<END
services:
  app:
    image: bb:1
    ulimits: {nofile: {soft: 512, hard: 2048}, memlock: 32768}
    pids_limit: 77
    devices: ["/dev/zero:/dev/sensor", "/dev/net/tun", "/dev/loop-control:/dev/readable:r"]
    dns: $HOST_ADDRESS
  server:
    image: bb:1
    ports: ["18471:80"]
    profiles: [late]
END
echo host >./who
busybox httpd -f -p 18471 &
programs=($!)
dnsmasq --no-daemon --conf-file=/dev/null --no-resolv --no-hosts --bind-interfaces --listen-address="$HOST_ADDRESS" --address=/outside.test/192.0.2.7 &
programs+=($!)
trap 'kill "${programs[@]}"; COMPOSE_PROFILES=late clean_up' EXIT
up
inside app 'grep -e "open files" -e "locked memory" /proc/1/limits; find /sys/fs/cgroup -name pids.max | xargs cat'
inside app 'head -c 3 /dev/sensor | wc -c'
for access in '<>/dev/net/tun' '</dev/readable' '>/dev/readable'; do status inside app "true $access"; done
outside() { inside app 'nslookup -type=a outside.test.' | grep -F 192.0.2.7; }
eventually outside
eventually inside app 'nslookup -type=a app.'
eventually prints host curl -s 127.0.0.1:18471/who
status compose up -d server
curl -s 127.0.0.1:18471/who
