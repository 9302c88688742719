#!/bin/sh
# A test host with real sshd, sudo and dpkg, on private copies of /etc, /usr and /var. systemctl.sh stands in for systemd.
# Each boot is a PID namespace with its own /run and boot id. Must start as process 1 of new mount and PID namespaces.
# usage: machine.sh power DIRECTORY NAME LOG
set -eu
[ $$ = 1 ]
here=$(dirname "$0") directory=$2 name=$3 log=$4

if [ "$1" = boot ]; then
  mount -t tmpfs -o mode=755 tmpfs /run
  mount --make-rshared /
  mkdir -p /run/sshd /run/systemd/system /run/lock
  ln -s "$log" /run/orchd.log
  cat /proc/sys/kernel/random/uuid >/run/boot_id
  mount --bind /run/boot_id /proc/sys/kernel/random/boot_id
  trap 'exit 0' TERM
  # Daemons start from here, so that as under systemd they inherit nothing from sshd and sudo.
  mkfifo /run/start /run/started
  while read -r role; do
    (
      JOURNAL_STREAM=0:0 setsid /usr/bin/orchd "$role" </dev/null &
      echo $! >/run/started
    )
  done <>/run/start &
  /usr/sbin/sshd -D -e -f /dev/null -h "$directory/host-key" -o LogLevel=ERROR -o PasswordAuthentication=no \
    -o KexAlgorithms=curve25519-sha256 -o StrictModes=no -o "AuthorizedKeysFile=$directory/key.pub" &
  if [ -e /etc/enabled-unit ]; then systemctl start "$(cat /etc/enabled-unit)" & fi
  wait
  exit 1
fi

# Copies of other tests' mounts would keep their disks and namespaces alive.
awk '$5 ~ "^/(tmp|run|var)/" { print $5 }' /proc/self/mountinfo | while read -r mount; do
  case $mount in "${ORCH_HOST_ROOT:-none}"*) continue ;; esac
  case " $here ${ORCH_LAYER:-}" in *" $mount"/*) ;; *) echo "$mount" ;; esac
done | sort -r | xargs -r umount -l -q || true # some vanish meanwhile

disk=$directory/$name
mkdir "$disk"
mount -t tmpfs tmpfs "$disk"
for tree in etc usr var; do
  mkdir "$disk/$tree" "$disk/$tree.work"
  # Overlays stack only two deep, so this one takes the layers of eng/overlay.sh instead of its result.
  case $tree:${ORCH_LAYER:-} in
    usr:?*) lower=$ORCH_LAYER/usr:$ORCH_HOST_ROOT/usr ;;
    etc:?*) lower=$ORCH_HOST_ROOT/etc:$ORCH_LAYER/etc ;;
    *) lower=/$tree ;;
  esac
  mount -t overlay -o "lowerdir=$lower,upperdir=$disk/$tree,workdir=$disk/$tree.work" overlay "/$tree"
done
# What unpacked packages lack.
chmod u+s /usr/bin/sudo
chmod 440 /etc/sudoers
id sshd >/dev/null 2>&1 || useradd --system -d /run/sshd sshd
install "$here/systemctl.sh" /usr/bin/systemctl
printf '#!/bin/sh\ntail -n 10 /run/orchd.log\n' | install /dev/stdin /usr/bin/journalctl
hostname "$name"
echo "127.0.0.1 localhost $name" >/etc/hosts
usermod -p '*' root
sed -i 's,^root:.*,root:x:0:0::/:/bin/sh,' /etc/passwd # without this machine's login scripts
useradd -p '*' -d / deployer
useradd -p '*' -d / visitor
echo 'deployer ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/deployer
# dpkg is quick without the file lists of this machine's packages.
mount -t tmpfs tmpfs /var/lib/dpkg
mkdir /var/lib/dpkg/info /var/lib/dpkg/updates
touch /var/lib/dpkg/status
while unshare --pid --fork --mount-proc sh "$0" boot "$directory" "$name" "$log"; do :; done
