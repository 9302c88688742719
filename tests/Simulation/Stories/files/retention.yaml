apiVersion: apps/v1
kind: StatefulSet
metadata: {name: data}
spec:
  replicas: REPLICAS
  serviceName: data
  persistentVolumeClaimRetentionPolicy: {whenScaled: SCALED, whenDeleted: DELETED}
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: data}}
  template:
    metadata: {labels: {app: data}}
    spec:
      containers:
        - {name: data, image: "db:1", volumeMounts: [{name: disk, mountPath: /data}], resources: {requests: {cpu: 100m, memory: 64Mi}}}
  volumeClaimTemplates:
    - metadata: {name: disk}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
