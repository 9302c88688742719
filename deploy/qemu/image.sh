#!/usr/bin/env bash
# Makes artifacts/vm/root.img: Debian with systemd, sshd and what orchd's packages depend on, for the kernel that eng/vm-kernel.sh fetches. The key that gets in is made with it.
# With the argument "debian13": Debian 13 with its own kernel, AppArmor, ufw and Docker, in the cache.
set -euo pipefail
stamp=$(sha256sum "$0" | cut -d' ' -f1)
cd "$(dirname "$0")/../.."
source eng/install.sh
system=${1:-host}
case $system in
  host) out=artifacts/vm bootstrap=debootstrap && eng/vm-kernel.sh ;;
  debian13) out=$cache/vm-debian13 bootstrap=mmdebstrap ;;
  *) echo "usage: $0 [debian13]" >&2 && exit 2 ;;
esac
if [ -e "$out/root.img" ] && [ "$(cat "$out/root.stamp" 2>/dev/null)" = "$stamp" ]; then exit 0; fi
need $bootstrap e2fsprogs openssh-client
mkdir -p "$out"
work=$(mktemp -d)
trap 'rm -rf --one-file-system "$work"' EXIT

mirror=$(debian_mirror)
packages=systemd,systemd-sysv,dbus,udev,kmod,initramfs-tools,zstd,iproute2,nftables,openssh-server,curl,procps,zlib1g,libgcc-s1,libstdc++6,ca-certificates,tzdata,e2fsprogs,netbase

bootstrap_host() {
  local suite kernel
  suite=$(. /etc/os-release && echo "$VERSION_CODENAME")
  kernel=$(basename "$out"/vmlinuz-*)
  echo "making a root file system of Debian $suite with the kernel ${kernel#vmlinuz-}"
  packages+=,nfs-common,nfs-kernel-server,open-iscsi,tgt # for storage.sh
  packages+=,btrfs-progs # for replication.sh
  debootstrap --variant=minbase --include="$packages" "$suite" "$work/root" "$mirror" >"$out/debootstrap.log"
  chroot "$work/root" systemctl -q disable nfs-server.service tgt.service open-iscsi.service
  rm -f "$work/root/etc/iscsi/initiatorname.iscsi" # each machine needs its own

  # The modules of the very kernel that boots it.
  (cd "$work" && private_apt apt-get download -qq "linux-image-${kernel#vmlinuz-}" 2>/dev/null && dpkg -x linux-image-*.deb kernel)
  mkdir -p "$work/root/usr/lib/modules"
  cp -R "$work"/kernel/lib/modules/* "$work/root/usr/lib/modules/"
  chroot "$work/root" depmod "${kernel#vmlinuz-}"
  cp "$work"/kernel/boot/config-* "$work/root/boot/"
  chroot "$work/root" mkinitramfs -o /boot/initrd "${kernel#vmlinuz-}"
  mv "$work/root/boot/initrd" "$out/initrd"
}

bootstrap_debian13() {
  echo "making a root file system of Debian 13; the log is $out/mmdebstrap.log"
  mmdebstrap --variant=apt --dpkgopt=force-unsafe-io trixie "$work/root" "$mirror" \
    --include="$packages,linux-image-cloud-amd64,apparmor,ufw,docker.io,docker-cli" >"$out/mmdebstrap.log" 2>&1
  rm -f "$out"/vmlinuz-*
  mv "$work"/root/boot/vmlinuz-* "$out/"
  mv "$work"/root/boot/initrd.img-* "$out/initrd"
  : >"$work/root/etc/resolv.conf"
}

"bootstrap_$system"

rm -f "$out/key" "$out/key.pub"
ssh-keygen -q -t ed25519 -N '' -C 'of the virtual machines' -f "$out/key"
install -d -m 700 "$work/root/root/.ssh"
install -m 600 "$out/key.pub" "$work/root/root/.ssh/authorized_keys"
echo 'root:*' | chroot "$work/root" chpasswd -e
printf 'PermitRootLogin prohibit-password\nUseDNS no\n' >"$work/root/etc/ssh/sshd_config.d/vm.conf"
echo '/dev/vda / ext4 defaults 0 1' >"$work/root/etc/fstab"
install -m 755 /dev/stdin "$work/root/usr/local/sbin/vm-network" <<'NETWORK'
#!/bin/sh
# The machine's name and addresses, from the kernel's command line: vm.number=N.
set -e
number=$(sed -n 's/.*vm\.number=\([0-9]*\).*/\1/p' /proc/cmdline)
hostname "vm$number"
echo "vm$number" >/etc/hostname
ip link set lo up
for device in /sys/class/net/e*; do
  case $(cat "$device/address") in
    52:54:00:aa:*) ip address replace 10.0.2.15/24 dev "$(basename "$device")" ;;
    *) ip address replace "10.79.0.$number/24" dev "$(basename "$device")" ;;
  esac
  ip link set "$(basename "$device")" up
done
NETWORK
cat >"$work/root/etc/systemd/system/vm-network.service" <<'UNIT'
[Unit]
Description=Name and addresses of this virtual machine
Before=network.target network-online.target ssh.service
DefaultDependencies=no
After=local-fs.target systemd-udev-settle.service
Wants=systemd-udev-settle.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/local/sbin/vm-network
[Install]
WantedBy=multi-user.target network-online.target
UNIT
chroot "$work/root" systemctl -q enable vm-network.service ssh.service
chroot "$work/root" systemctl -q mask apt-daily.timer apt-daily-upgrade.timer e2scrub_all.timer fstrim.timer man-db.timer
rm -rf "$work"/root/var/cache/apt/archives/*.deb "$work"/root/var/lib/apt/lists/*

truncate -s 4G "$work/root.img"
mkfs.ext4 -q -F -d "$work/root" "$work/root.img"
mv "$work/root.img" "$out/root.img"
echo "$stamp" >"$out/root.stamp"
