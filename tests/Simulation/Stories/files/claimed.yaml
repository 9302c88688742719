apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: CLAIM}
spec: {volumeName: "VOLUME", accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: POD}
spec:
  containers: [{name: main, image: "db:1", volumeMounts: [{name: disk, mountPath: /data}]}]
  volumes: [{name: disk, persistentVolumeClaim: {claimName: CLAIM}}]
