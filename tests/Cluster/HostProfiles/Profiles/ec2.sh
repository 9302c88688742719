# shellcheck shell=bash disable=SC2034,SC2154
description="EC2: one subnet with MTU 9001, and the source/destination check"
source="https://docs.aws.amazon.com/AWSEC2/latest/UserGuide/using-eni.html"
kind="imitated"
packages=""
conflicts="hetzner"

network() {
  for device in h1 h2 lan; do ip link set $device mtu 9001; done
  nft -f - <<RULES
table bridge vpc {
  chain sources {
    type filter hook prerouting priority 0
    iifname h1 ip saddr != 10.88.0.1 counter drop
    iifname h2 ip saddr != 10.88.0.2 counter drop
  }
  chain destinations {
    type filter hook postrouting priority 0
    oifname h1 ip daddr != 10.88.0.1 counter drop
    oifname h2 ip daddr != 10.88.0.2 counter drop
  }
}
RULES
}

interfaces() { ip link set eth0 mtu 9001; }
