# shellcheck shell=bash disable=SC2034,SC2154
description="A resolv.conf with a dead first server, a scoped address, and too many, repeated and dotted search domains"
source="https://kubernetes.io/docs/tasks/administer-cluster/dns-debugging-resolution/"
kind="real"
packages=""
conflicts=""

services() {
  cat >/etc/resolv.conf <<FILE
; written by hand
domain old.example
nameserver $gateway
nameserver	$outside # the one that works
nameserver fe80::1%eth0
nameserver ::1
search . office.example. office.example cluster.local $(echo site{1..32}.example)
options timeout:1 edns0 trust-ad
FILE
}
