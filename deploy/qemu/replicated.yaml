# PostgreSQL on a replicated claim. It listens on its machine's address, so a client knows which one serves.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: postgres}
spec:
  serviceName: postgres
  selector: {matchLabels: {app: postgres}}
  template:
    metadata: {labels: {app: postgres}}
    spec:
      hostNetwork: true
      securityContext: {runAsUser: 999, runAsGroup: 999, fsGroup: 999, fsGroupChangePolicy: OnRootMismatch}
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [vm1]}]}
      containers:
        - name: postgres
          image: postgres:15
          env: [{name: PGDATA, value: /data/pgdata}, {name: POSTGRES_PASSWORD, value: change-me}]
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {storageClassName: orch-replicated, accessModes: [ReadWriteOnce], resources: {requests: {storage: 128Mi}}}
