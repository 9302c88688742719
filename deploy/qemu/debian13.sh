#!/usr/bin/env bash
# One virtual machine with Debian 13, cgroup v2, AppArmor, ufw and Docker is installed by `orch cluster up`, serves a site, and reboots.
# With ORCH_PROGRAMS=DIRECTORY it installs those programs, and compiles nothing.
set -euo pipefail
programs=${ORCH_PROGRAMS:+$(realpath "$ORCH_PROGRAMS")}
cd "$(dirname "$0")/../.."
source eng/install.sh
need qemu-system-x86 iproute2 openssh-client busybox-static faketime curl openssl
[ -n "$programs" ] || ./build.sh package
deploy/qemu/image.sh debian13
source deploy/qemu/vms.sh
# Requests come from outside the machine, so that they pass its firewall.
vm=$cache/vm-debian13 memory=2560 forwards=$(for port in 443 8081 9999; do printf ',hostfwd=tcp:127.0.0.1:%s-:%s' $port $port; done)
trap everything_down EXIT
SECONDS=0

packages=artifacts/packages host_options=""
get() { ip netns exec "$space" curl -sSf --noproxy '*' -m 60 "$@"; }
shows() { [[ $("${@:2}") = *$1* ]]; } # TEXT COMMAND...
orch() { on 1 orch "$@"; }

# An emulated processor can miss heartbeats of the default lease.
cluster_up() {
  printf 'name: vm\nhosts:\n- {ssh: vm1, address: 10.0.2.15, roles: [server, agent, ingress], options: {node-lease: 30, %s}}\n' "$host_options" >"$started/cluster.yaml"
  ORCH_CONFIG=$started/orch.json KUBECONFIG=$started/kubeconfig ip netns exec "$space" "${programs:-artifacts/bin}/orch" cluster up \
    -f "$started/cluster.yaml" --ssh-config "$started/ssh_config" --packages "$packages" --timeout 40m --yes 2>&1 | tee "$started/up"
}

remedies() { grep -w FAIL "$started/up" | grep -oiP "\\b$1 \`\\K[^\`]+" | awk '!seen[$0]++' || true; } # run|pass

apply_remedies() {
  hold 0 "the check printed a remedy" test -n "$(remedies run)$(remedies pass)"
  on 1 sh -ex <<<"$(remedies run)"
  host_options=$(remedies pass | sed -E 's/--([^ ]+) ([^ ]+)/\1: "\2",/g' | tr '\n' ' ')
}

is_filtered() { on 1 curl -sSf 10.0.2.15:9999 && ! get -m 5 127.0.0.1:9999; }

verify_host() {
  hold 120 "Docker's container serves its published port" shows Hello get 127.0.0.1:8081
  hold 0 "cgroup v2" shows cgroup2fs on 1 stat -f -c %T /sys/fs/cgroup
  hold 0 "AppArmor confines that container" on 1 'ps -o label= -C httpd | grep -F "docker-default (enforce)"'
  hold 60 "ufw closes another port" is_filtered
}

verify_site() {
  hold 240 "a pod reaches its Service and the API by name" orch exec site-0 -- sh /probe/run
  hold 45 "TLS through the ingress" shows 'Hello from pod site' get --cacert "$started/crt" --resolve site.example:443:127.0.0.1 https://site.example
  hold 120 "orch status has no problem" orch status
}

network_up
boot 1
if [ -n "$programs" ]; then
  packages=$started/packages
  deploy/qemu/packages.sh "$programs" "$packages"
fi
eng/hello-image.sh "$started/hello.tar"
openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 90 -subj /CN=site.example \
  -addext subjectAltName=DNS:site.example -keyout "$started/key" -out "$started/crt" 2>/dev/null
hold 300 "the machine has booted" on 1 true
cp deploy/qemu/site.yaml "$started/"
tar -C "$started" -c hello.tar crt key site.yaml | on 1 tar -xm
on 1 sh -e <<'HOST'
echo "Debian $(cat /etc/debian_version), Linux $(uname -r), $(docker --version)"
ufw allow 22/tcp
ufw --force enable
docker load -q -i hello.tar
docker run -d --restart always -p 8081:8080 hello:1
docker run -d --restart always --network host --stop-signal KILL hello:1 sh -c 'echo >/www/index.html; exec httpd -f -p 9999 -h /www'
HOST
verify_host

if ! cluster_up; then
  apply_remedies
  cluster_up
fi
hold 120 "the image is imported" orch image import hello.tar
orch create secret tls site --cert crt --key key
orch apply -f site.yaml
verify_site
verify_host

boot_id=$(on 1 cat /proc/sys/kernel/random/boot_id)
on 1 systemctl reboot || [ $? = 255 ] # sshd may stop first
hold 300 "the machine has rebooted" on 1 grep -v "$boot_id" /proc/sys/kernel/random/boot_id
verify_site
verify_host
echo "passed in $((SECONDS / 60)) minutes"
