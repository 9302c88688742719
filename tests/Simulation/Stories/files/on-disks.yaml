apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: disks}
provisioner: kubernetes.io/no-provisioner
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: data}
spec:
  replicas: 3
  serviceName: data
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: data}}
  template:
    metadata: {labels: {app: data}}
    spec:
      containers:
        - {name: data, image: "db:1", volumeMounts: [{name: disk, mountPath: /data}], resources: {requests: {cpu: 100m, memory: 64Mi}}}
  volumeClaimTemplates:
    - metadata: {name: disk}
      spec: {storageClassName: disks, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
