# shellcheck shell=bash disable=SC2034,SC2154
description="Docker with a container and a published port; it makes FORWARD drop"
source="https://docs.docker.com/engine/network/packet-filtering-firewalls/"
kind="real"
packages="docker.io"
conflicts="nftables iptables-legacy full-tunnel-vpn nm-cloud-setup"

start_docker() {
  start docker dockerd --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent "$cgroup-docker" --storage-driver vfs
  await docker version
}

services() {
  start_docker
  mkdir -p /run/image/www
  cp /bin/busybox /run/image/
  echo container >/run/image/www/index.html
  tar -C /run/image -c . | docker import - neighbour
  docker run -d --name neighbour --restart always --stop-signal KILL --dns "$outside" -p 8081:80 neighbour /busybox httpd -f -h /www
}

verify() { [ "$(timeout 10 docker exec neighbour /busybox wget -qO- http://www.outside.example)" = outside ]; }
verify_remotely() { serves container "$(address eth0):8081"; }

reload() {
  stop docker
  start_docker
}
