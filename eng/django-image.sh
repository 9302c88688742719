#!/usr/bin/env bash
# Makes a stand-in for python:3.12-slim out of conda-forge's Python, in which pip finds the requirements of manifests/shop
# installed. Writes it as a docker archive.
set -euo pipefail
target=${1:?usage: eng/django-image.sh FILE.tar [NAME]}
name=${2:-python:3.12-slim}
python=$(readlink -e "$(dirname "$0")/../artifacts/conda-django/bin/python3") ||
  { echo "Django is missing; ./test.sh --extended fetches it" >&2 && exit 1; }
prefix=${python%/bin/*} library=lib/${python##*/}
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT

chmod 755 "$root"
mkdir -p "$root"/{bin,etc,opt/bin}
mkdir -m 1777 "$root/tmp"
cp /bin/busybox "$root/bin/busybox"
for tool in sh false; do ln -s busybox "$root/bin/$tool"; done
cp "$python" "$root/opt/bin/python"
ln -s /opt/bin/python "$root/bin/python"
tar -C "$prefix" -ch --exclude={__pycache__,test,idlelib,tkinter,'_tkinter*',ensurepip,setuptools,gis,admin,'config-*','*.po'} "$library" |
  tar -C "$root/opt" -x
mapfile -t modules < <(cd "$root/opt" && find "$library" -name '*.so' -printf "$prefix/%p\n")
ldd "$python" "${modules[@]}" | grep -o '/[^ :]*\.so[^ :]* (' | cut -d' ' -f1 | xargs realpath -s | sort -u | while read -r file; do
  if [[ $file = "$prefix"/* ]]; then cp -L "$file" "$root/opt/lib"; else cp -L --parents "$file" "$root"; fi
done
cp -L --parents /usr/share/zoneinfo/UTC "$root"
# The archive has no file times, by which Python would otherwise find its bytecode stale at each start.
"$python" -m compileall -q -j 0 -s "$root" -p / --invalidation-mode unchecked-hash "$root/opt/$library"
"$(dirname "$0")/image-archive.sh" "$root" "$target" "$name" /bin/python
