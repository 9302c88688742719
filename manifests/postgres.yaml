# PostgreSQL with its data on a volume of its node. It keeps running while orchd or the control plane is down.
#
#   apt-get install -y postgresql busybox-static && eng/postgres-image.sh /tmp/postgres.tar
#   orch image import /tmp/postgres.tar
#   orch apply -f manifests/postgres.yaml
#   orch exec -it postgres-0 -- psql
apiVersion: v1
kind: Secret
metadata:
  name: postgres
stringData:
  password: change-me
---
apiVersion: v1
kind: Service
metadata:
  name: postgres
spec:
  selector:
    app: postgres
  ports:
    - port: 5432
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: postgres
spec:
  serviceName: postgres
  selector:
    matchLabels:
      app: postgres
  template:
    metadata:
      labels:
        app: postgres
    spec:
      securityContext:
        runAsUser: 999
        runAsGroup: 999
        fsGroup: 999
        fsGroupChangePolicy: OnRootMismatch # or each new pod makes the data group-writable, which PostgreSQL rejects
      containers:
        - name: postgres
          image: postgres:15
          env:
            - name: PGDATA
              value: /data/pgdata
            - name: PGHOST
              value: /tmp
            - name: POSTGRES_PASSWORD
              valueFrom:
                secretKeyRef:
                  name: postgres
                  key: password
          ports:
            - containerPort: 5432
          resources:
            requests:
              cpu: 100m
              memory: 256Mi
          readinessProbe:
            exec:
              command: [pg_isready]
            periodSeconds: 5
            timeoutSeconds: 5
          volumeMounts:
            - name: data
              mountPath: /data
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 1Gi
