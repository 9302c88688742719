#!/usr/bin/env bash
# Makes artifacts/vm/libvirt.box from the image of deploy/qemu: with DHCP, sudo and Vagrant's login, for QEMU without KVM.
set -euo pipefail
cd "$(dirname "$0")/../../.."
deploy/qemu/image.sh
source deploy/qemu/tuning.sh
source eng/install.sh
out=$PWD/artifacts/vm
stamp=$(echo "$out $tuning" | cat - deploy/vagrant/test/box.sh "$out/root.stamp" | sha256sum)
[[ ! -e $out/libvirt.box || $(cat "$out/box.stamp" 2>/dev/null) != "$stamp" ]] || exit 0
work=$(mktemp -d)
root=$work/root
trap '! mountpoint -q "$root" || umount "$root"; rm -rf --one-file-system "$work"' EXIT

cp --sparse=always "$out/root.img" "$work/root.img"
mount --mkdir -o loop "$work/root.img" "$root"
(cd "$root/tmp" && private_apt apt-get download -qq sudo ifupdown isc-dhcp-client)
chroot "$root" sh -e <<'GUEST'
dpkg -i /tmp/*.deb >/dev/null
rm /tmp/*.deb
systemctl -q disable vm-network.service
useradd --create-home --shell /bin/bash --password '*' vagrant
echo 'vagrant ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/vagrant
printf 'auto lo eth0\niface lo inet loopback\niface eth0 inet dhcp\n' >/etc/network/interfaces
echo 'KexAlgorithms curve25519-sha256,ecdh-sha2-nistp256' >>/etc/ssh/sshd_config.d/vm.conf # the default takes seconds here
echo box >/etc/hostname
echo '127.0.0.1 localhost box' >/etc/hosts
: >/etc/machine-id
GUEST
install -Dm644 "$(find /usr/share -path '*/keys/vagrant.pub' -print -quit)" "$root/home/vagrant/.ssh/authorized_keys"
chroot "$root" chown -R vagrant: /home/vagrant
umount "$root"

qemu-img convert -O qcow2 "$work/root.img" "$work/box.img"
echo '{"provider": "libvirt", "format": "qcow2", "virtual_size": 4}' >"$work/metadata.json"
# The image has no boot loader.
cat >"$work/Vagrantfile" <<BOX
Vagrant.configure("2") do |config|
  config.vm.boot_timeout = 900
  config.vm.provider "libvirt" do |libvirt|
    libvirt.driver = "qemu"
    libvirt.cpu_mode = "custom"
    libvirt.cpu_model = "Westmere"
    libvirt.graphics_type = "none"
    libvirt.kernel = "$(echo "$out"/vmlinuz-*)"
    libvirt.initrd = "$out/initrd"
    libvirt.cmd_line = "root=/dev/vda rw console=ttyS0 quiet $tuning net.ifnames=0"
    libvirt.disk_driver cache: "unsafe"
  end
end
BOX
tar -C "$work" -cf "$out/libvirt.box" metadata.json Vagrantfile box.img
echo "$stamp" >"$out/box.stamp"
