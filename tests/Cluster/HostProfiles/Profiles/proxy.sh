# shellcheck shell=bash disable=SC2034,SC2154
description="Proxy variables without the cluster's addresses in NO_PROXY; the proxy refuses connections"
source="https://docs.k3s.io/advanced"
kind="real"
packages=""
conflicts=""

services() {
  echo export {http_proxy,https_proxy,HTTP_PROXY,HTTPS_PROXY}="http://$outside:3128" {no_proxy,NO_PROXY}=localhost >>/etc/orchd.env
}
