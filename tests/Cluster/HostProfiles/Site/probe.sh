#!/bin/sh
# Runs in a pod. Prints each step before it tries it, and stops at the first that fails.
set -eu
account=/var/run/secrets/kubernetes.io/serviceaccount
expected=$(md5sum </www/large)
get() { /usr/bin/curl -sSf --connect-timeout 3 -m 10 "$@"; }
large() { [ "$(get "http://$1/large" | md5sum)" = "$expected" ]; }
resolves() { timeout 3 nslookup -type=a "$1" | grep -q '^Name:'; }
step() { echo "$1" && shift && "$@" >/dev/null; }

cat /etc/resolv.conf
step "DNS for a cluster name" resolves kubernetes.default.svc.cluster.local
step "DNS for an outside name" resolves www.outside.example
step "resolv.conf within the kubelet's limits" awk '
  /^nameserver/ && ++servers > 3 { exit 1 }
  /^search/ { if (NF > 33) exit 1; for (i = 2; i <= NF; i++) if ($i ~ /\.$/ || seen[$i]++) exit 1 }' /etc/resolv.conf
for pod in web-1 web-2; do
  step "a large response from the pod $pod" large $pod.pods:8080
  step "a large response from the Service $pod" large $pod.default
done
step "a large response from outside" large www.outside.example
step "the API" get --cacert $account/ca.crt -H "Authorization: Bearer $(cat $account/token)" https://kubernetes.default.svc/api
