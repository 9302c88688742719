# PostgreSQL with a synchronous standby. Patroni elects its leader through the Kubernetes API.
apiVersion: v1
kind: ServiceAccount
metadata: {name: patroni}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: patroni}
rules:
  - {apiGroups: [""], resources: [configmaps], verbs: [create, get, list, patch, update, watch, delete]}
  - {apiGroups: [""], resources: [pods], verbs: [get, list, patch, update, watch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: patroni}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: patroni}
subjects: [{kind: ServiceAccount, name: patroni, namespace: data}]
---
apiVersion: v1
kind: Secret
metadata: {name: patroni}
stringData:
  patroni.yaml: |
    scope: pg
    kubernetes: {namespace: data, labels: {app: pg}}
    restapi: {listen: "0.0.0.0:8008"}
    bootstrap:
      dcs:
        synchronous_mode: true
        synchronous_mode_strict: true
        postgresql: {use_pg_rewind: true}
      initdb: [no-locale, data-checksums]
    postgresql:
      listen: "0.0.0.0:5432"
      bin_dir: /usr/lib/postgresql/15/bin
      data_dir: /data/postgres
      use_unix_socket: true
      parameters: {unix_socket_directories: /tmp, jit: "off", shared_buffers: 16MB}
      pg_hba: [local all all trust, host all all all scram-sha-256, host replication all all scram-sha-256]
      authentication:
        superuser: {username: postgres, password: example}
        replication: {username: standby, password: example}
---
apiVersion: v1
kind: Service
metadata: {name: pg}
spec:
  type: NodePort
  selector: {app: pg, role: master}
  ports: [{port: 5432, nodePort: 30432}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: pg}
spec:
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app: pg}
  template:
    metadata:
      labels: {app: pg, cluster-name: pg}
    spec:
      serviceAccountName: patroni
      securityContext: {runAsUser: 999, runAsGroup: 999}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: pg}}}
      containers:
        - name: patroni
          image: patroni:3
          command: [/usr/bin/python3, -m, patroni, /etc/patroni/patroni.yaml]
          env:
            - {name: PATRONI_NAME, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: POD_IP, valueFrom: {fieldRef: {fieldPath: status.podIP}}}
            - {name: PATRONI_POSTGRESQL_CONNECT_ADDRESS, value: "$(POD_IP):5432"}
            - {name: PATRONI_RESTAPI_CONNECT_ADDRESS, value: "$(POD_IP):8008"}
          resources:
            requests: {cpu: 200m, memory: 128Mi}
          # Patroni 3.0's /readiness passes for whoever holds the leader lock, also during crash recovery, and while
          # commits block for lack of a synchronous standby. One that is cut off stays in pg_stat_replication for 60 s.
          readinessProbe:
            exec:
              command:
                - /usr/lib/postgresql/15/bin/psql
                - host=/tmp user=postgres
                - -Xc
                - >-
                  do 'begin assert exists (select from pg_stat_wal_receiver where status = ''streaming'')
                  or exists (select from pg_stat_replication where sync_state = ''sync'');
                  assert not exists (select from pg_stat_activity where wait_event = ''SyncRep''
                  and query_start < now() - interval ''2 s''); end'
            periodSeconds: 7
            timeoutSeconds: 5
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: config, mountPath: /etc/patroni}
      volumes:
        - {name: config, secret: {secretName: patroni}}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 1Gi}
