# shellcheck shell=bash disable=SC2154
# Sourced by run.sh: NFS and iSCSI volumes, served by vm1 to itself and to vm2.

storage_pod() { # NAME NODE SOURCE
  orch apply -f - <<YAML
apiVersion: v1
kind: Pod
metadata: {name: $1}
spec:
  nodeName: $2
  terminationGracePeriodSeconds: 1
  containers:
    - name: main
      image: hello:1
      command: [/bin/busybox, sleep, "100000"]
      volumeMounts: [{name: data, mountPath: /data}]
  volumes: [{name: data, $3}]
YAML
}
inside() { orch exec "$1" -- /bin/busybox sh -c "'$2'"; }
holds_text() { [ "$(inside "$1" "/bin/busybox cat /data/$2")" = "$3" ]; }
runs() { says '1/1 *Running *0' get pod "$1"; }
gone() { orch get pods >"$started/pods" && ! grep -q "^$1 " "$started/pods"; }
mounts_nothing() { on "$1" '! grep /var/lib/orchd/agent/mounts /proc/mounts'; }

nfs_steps() {
  echo "NFS with ReadWriteMany"
  on 1 'mkdir -p /srv/files && echo "/srv/files 10.79.0.0/24(rw,no_root_squash,no_subtree_check)" >/etc/exports &&
    printf "[nfsd]\ngrace-time=10\nlease-time=10\n" >/etc/nfs.conf && systemctl start nfs-server'
  orch apply -f - <deploy/qemu/nfs.yaml
  storage_pod nfs1 vm1 'persistentVolumeClaim: {claimName: files}'
  storage_pod nfs2 vm2 'persistentVolumeClaim: {claimName: files}'
  storage_pod reader vm2 'nfs: {server: 10.79.0.1, path: /srv/files, readOnly: true}'
  storage_pod astray vm2 'nfs: {server: 10.79.0.1, path: /srv/none}'
  for pod in nfs1 nfs2 reader; do hold 400 "pod $pod runs" runs $pod; done
  hold 60 "the volume's mountOptions are the kernel's" on 2 'grep -q "nfs4 .*vers=4.1" /proc/mounts'
  for n in 1 2; do inside "nfs$n" "echo from $n >/data/$n"; done
  hold 90 "the first pod reads what the second wrote" holds_text nfs1 2 "from 2"
  hold 90 "the second reads what the first wrote" holds_text nfs2 1 "from 1"
  hold 90 "so does an inline volume" holds_text reader 1 "from 1"
  hold 30 "which is read-only" inside reader '! echo no >/data/no'
  hold 120 "a pod of a missing export says so" says 'mount.nfs: .*/srv/none' describe pod astray

  on 2 systemctl restart orchd-agent
  hold 400 "a pod writes after its agent has restarted" inside nfs2 'echo again >/data/2'
  hold 60 "and was not restarted" runs nfs2

  orch delete pod nfs1
  hold 120 "pod nfs1 is deleted" gone nfs1
  on 1 systemctl stop nfs-server
  for pod in nfs2 reader astray; do orch delete pod $pod; done
  for pod in nfs2 reader astray; do hold 240 "pod $pod is deleted while the NFS server is down" gone $pod; done
  hold 60 "nothing stays mounted" mounts_nothing 2
  orch delete -f - <deploy/qemu/nfs.yaml
  hold 10 "the files are still on the server" on 1 'grep -qx again /srv/files/2 && grep -q from /srv/files/1'
}

iscsi_steps() {
  echo "iSCSI with CHAP, on one node at a time"
  on 1 'truncate -s 64M /srv/lun && systemctl start tgt && t="tgtadm --lld iscsi" &&
    $t --mode target --op new --tid 1 --targetname iqn.2030-01.example:disk &&
    $t --mode logicalunit --op new --tid 1 --lun 1 --backing-store /srv/lun &&
    $t --mode account --op new --user pods --password only-for-this-test &&
    $t --mode account --op bind --tid 1 --user pods && $t --mode target --op bind --tid 1 --initiator-address ALL'
  for n in 1 2; do
    on "$n" "echo InitiatorName=iqn.2030-01.example:vm$n >/etc/iscsi/initiatorname.iscsi && systemctl restart iscsid"
  done
  orch apply -f - <deploy/qemu/iscsi.yaml
  storage_pod first vm2 'persistentVolumeClaim: {claimName: lun}'
  hold 240 "a pod runs on the blank LUN" runs first
  inside first 'echo kept >/data/file'
  storage_pod second vm1 'persistentVolumeClaim: {claimName: lun}'
  hold 120 "a pod on another node waits for it" says 'is attached to node vm2' describe pod second
  orch delete pod first
  hold 240 "the first pod is deleted" gone first
  hold 240 "the second one runs" runs second
  hold 60 "with its file" holds_text second file kept
  orch delete pod second
  hold 120 "that pod is gone too" gone second
  for n in 1 2; do hold 30 "vm$n has logged out" on "$n" '! iscsiadm --mode session'; done
  orch delete -f - <deploy/qemu/iscsi.yaml
}
