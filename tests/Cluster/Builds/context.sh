#!/usr/bin/env bash
# Makes the build context that all cases share. Git can't hold its modes, owners and archives.
set -euo pipefail
umask 022
mkdir -p "${1:?usage: context.sh DIRECTORY}" && cd "$1"
cp /bin/busybox .
mkdir -p app/{lib/deep,empty,private} docs logs/keep "with space" cache/sub
echo main >app/main.sh && chmod 755 app/main.sh
echo library >app/lib/a.txt && echo deep >app/lib/deep/b.txt && echo hidden >app/.hidden
echo key >app/private/key && chmod 600 app/private/key && chmod 700 app/private
echo owned >app/owned && chown 1234:5678 app/owned
echo unicode >app/grüße-日本.txt && : >app/zero
long=app/$(printf 'd%.0s' {1..90})/$(printf 'f%.0s' {1..120})
mkdir "$(dirname "$long")" && echo long >"$long"
ln -s lib/a.txt app/relative && ln -s /etc/passwd app/absolute && ln -s nowhere app/dangling
ln -s app/lib lib-link && ln -s app/main.sh file-link
for name in one.txt two.txt three.md "with space/a b.txt" docs/{README,guide}.md logs/{a.log,keep/b.log} cache/{x,sub/y.tmp}; do
  echo "$name" >"$name"
done

mkdir -p base/{dev,proc,sys,run,etc} && touch base/etc/{hosts,hostname,resolv.conf}
printf 'root:x:0:0::/root:/bin/sh\napp:x:1000:1001::/home/app:/bin/sh\n' >base/etc/passwd
printf 'root:x:0:\napp:x:1001:\nstaff:x:50:app\n' >base/etc/group

mkdir -p packed/dir && echo packed >packed/dir/file && chmod 640 packed/dir/file
ln packed/dir/file packed/hard && ln -s dir/file packed/soft
tar -C packed --owner=7 --group=8 --numeric-owner --sort=name -cf archive.tar dir hard soft
gzip -k archive.tar && xz -k archive.tar && busybox bzip2 -k archive.tar
echo "not a tar" | gzip >plain.gz
rm -r packed

cat >.dockerignore <<'IGNORE'
# comment
docs/*.md
!docs/README.md
/logs
!logs/keep
**/*.tmp
IGNORE
