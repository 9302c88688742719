#!/usr/bin/env bash
# Makes the image patroni:3 as a docker archive: that of PostgreSQL, with Debian's Patroni and Python.
set -euo pipefail
target=${1:?usage: patroni-image.sh FILE.tar POSTGRES.tar}
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT

tar -xOf "${2:?}" layer/layer.tar | tar -x -C "$root"
modules=(/usr/lib/python3/dist-packages/{patroni,psycopg2,psutil,yaml,urllib3,dateutil,six.py})
programs=(/usr/bin/python3 /usr/lib/postgresql/15/{bin/pg_{ctl,controldata,basebackup,rewind,waldump},lib/libpqwalreceiver.so})
mapfile -t libraries < <(find /usr/lib/python3.11/lib-dynload "${modules[@]}" -name '*.so' -exec ldd "${programs[@]}" {} + |
  grep -o '/[^ :]*\.so[^ :]* (' | cut -d' ' -f1 | sort -u)
tar -ch --exclude='config-3*' -C / usr/lib/python3.11 "${modules[@]#/}" "${programs[@]#/}" "${libraries[@]#/}" | tar -x -C "$root"
"$(dirname "$0")/../../../eng/image-archive.sh" "$root" "$target" patroni:3 /usr/bin/python3
