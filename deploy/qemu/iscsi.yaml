apiVersion: v1
kind: Secret
metadata: {name: chap}
stringData:
  node.session.auth.username: pods
  node.session.auth.password: only-for-this-test
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: lun}
spec:
  capacity: {storage: 64Mi}
  accessModes: [ReadWriteOnce]
  storageClassName: iscsi
  iscsi:
    targetPortal: 10.79.0.1
    iqn: iqn.2030-01.example:disk
    lun: 1
    chapAuthSession: true
    secretRef: {namespace: default, name: chap}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: lun}
spec:
  accessModes: [ReadWriteOnce]
  storageClassName: iscsi
  resources: {requests: {storage: 64Mi}}
