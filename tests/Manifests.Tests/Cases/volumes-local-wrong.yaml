apiVersion: v1
kind: PersistentVolume
metadata: {name: shared}
spec:
  nfs: {server: files.example, path: /}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: pvc-mine}
spec:
  capacity: {storage: 1Gi}
  accessModes: [ReadWriteOnce]
  storageClassName: disks
  local: {path: /mnt/../etc}
  nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [n1, n2]}]}]}}
  persistentVolumeReclaimPolicy: Delete
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {volumeName: pvc-1/../../etc, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
