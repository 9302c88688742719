# A replicated claim, and a local volume whose append-only directory takes no mark.
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: replicated}
spec: {storageClassName: orch-replicated, accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi}}}
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: append-only}
spec:
  storageClassName: ""
  capacity: {storage: 1Mi}
  accessModes: [ReadWriteOnce]
  local: {path: /var/lib/orch-fixtures/append-only}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [s1]}]}]}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: append-only}
spec: {storageClassName: "", volumeName: append-only, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: replicated}
spec:
  containers: [{name: web, image: "hello:1", volumeMounts: [{name: data, mountPath: /data}]}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: replicated}}]
---
apiVersion: v1
kind: Pod
metadata: {name: append-only}
spec:
  containers: [{name: web, image: "hello:1", volumeMounts: [{name: data, mountPath: /data}]}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: append-only}}]
