# shellcheck shell=bash disable=SC2154
# Sourced by arm64.sh: a machine that runs one script and powers off. Its Debian packages are only unpacked, because
# their maintainer scripts and systemd would take an emulated processor many minutes.

# Makes $image once: a root file system, the kernel, and an initramfs with the modules for the disk.
make_image() {
  local kernel=${ORCH_VM_KERNEL:-} version module packages
  image=$PWD/artifacts/vm-arm64/$(cat "${BASH_SOURCE[0]}" ${kernel:+"$kernel"} | sha256sum | cut -c1-12)
  [ ! -e "$image/initrd" ] || return 0
  echo "making an arm64 root file system"
  rm -rf "$image" && mkdir -p "$image"/initramfs/{dev,root,modules}
  packages=base-files,bash,dash,coreutils,grep,util-linux,mount,procps,busybox-static,kmod,iproute2,nftables,netbase,curl,libssl3,libstdc++6,libcrypt1
  mmdebstrap --quiet --variant=extract --arch=arm64 --include="$packages" "$(. /etc/os-release && echo "$VERSION_CODENAME")" \
    "$image/root" "$(private_apt apt-get indextargets --format '$(SITE)' 'Label: Debian' | sed -n 1p)"
  if [ -z "$kernel" ]; then
    foreign_apt apt-get update -qq
    kernel=$(foreign_apt apt-cache depends linux-image-cloud-arm64 | sed -n 's/.*Depends: \(linux-image-[^ ]*\).*/\1/p')
    (cd "$work" && foreign_apt apt-get download -qq "$kernel")
    kernel=$(echo "$work"/linux-image-*.deb)
  fi
  dpkg -x "$kernel" "$work/kernel"
  cp "$work"/kernel/boot/vmlinuz-* "$image/vmlinuz"
  mv "$(find "$work/kernel" -path '*/lib/modules')" "$image/root/lib/"
  version=$(ls "$image/root/lib/modules")
  depmod -b "$image/root" "$version"
  echo 'root:x:0:0:root:/root:/bin/sh' >"$image/root/etc/passwd"

  cp "$image/root/bin/busybox" "$image/initramfs/"
  {
    echo '#!/busybox sh'
    for module in $(modprobe -d "$image/root" -S "$version" --show-depends -a virtio_pci virtio_blk ext4 | awk '$1 == "insmod" && !seen[$2]++ { print $2 }'); do
      xz -dcf "$module" >"$image/initramfs/modules/$(basename "$module" .xz)"
      echo "/busybox insmod /modules/$(basename "$module" .xz)"
    done
    echo '/busybox mount -t devtmpfs dev /dev && /busybox mount -t ext4 /dev/vda /root && exec /busybox switch_root /root /init'
  } | install /dev/stdin "$image/initramfs/init"
  install /dev/stdin "$image/root/init" <<'INIT'
#!/bin/bash
export PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t cgroup2 cgroup /sys/fs/cgroup
mount -t devtmpfs dev /dev
mount -t devpts --mkdir devpts /dev/pts
mount -t tmpfs run /run
ip link set lo up
modprobe virtio_net
echo "$(uname -srm), $(grep -m1 KernelPageSize /proc/self/smaps | tr -s ' ')"
bash /script
busybox poweroff -f
INIT
  (cd "$image/initramfs" && find . | cpio --quiet -o -H newc) >"$work/initrd"
  mv "$work/initrd" "$image/"
}

# A fresh $work/root, to add files to.
new_root() {
  make_image
  rm -rf "${work:?}/root"
  cp -a "$image/root" "$work/root"
}

# Makes the disk of $work/root, with the script on standard input.
new_disk() {
  cat >"$work/root/script"
  rm -f "$work/disk"
  mkfs.ext4 -q -d "$work/root" "$work/disk" 8G >/dev/null
}

# Replaces the calling subshell with the machine, whose console is standard output. The processor is a Raspberry Pi 5's:
# it runs 32-bit programs and every page size. The kernel passes the tuning's variables to init.
boot() { # QEMU-OPTION...
  exec "${inside[@]}" timeout --foreground 3600 qemu-system-aarch64 -M virt -accel tcg -cpu cortex-a76 -m 2048 -no-reboot \
    -display none -monitor none -serial stdio -kernel "$image/vmlinuz" -initrd "$image/initrd" \
    -append "console=ttyAMA0 quiet panic=-1 ${tuning//systemd.setenv=/}" -drive "file=$work/disk,format=raw,if=virtio,cache=unsafe" "$@" </dev/null
}
