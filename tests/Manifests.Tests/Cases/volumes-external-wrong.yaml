apiVersion: v1
kind: Pod
metadata: {name: app}
spec:
  containers:
    - name: main
      image: app:1
      volumeMounts: [{name: files, mountPath: /files}]
      volumeDevices:
        - {name: files, devicePath: /dev/xvda}
        - {name: scratch, devicePath: /dev/xvda}
  volumes:
    - {name: files, nfs: {server: files.example, path: exports}}
    - {name: both, emptyDir: {}, csi: {driver: ""}}
    - {name: scratch, ephemeral: {}}
    - {name: small, ephemeral: {volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce]}}}}
    - {name: lun, iscsi: {targetPortal: 192.0.2.5, iqn: target, lun: 300, chapAuthSession: true, portals: [192.0.2.6]}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: disk}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  csi: {driver: disk.example, nodeStageSecretRef: {name: login}}
