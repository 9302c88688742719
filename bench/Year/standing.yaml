# What stays for the whole run. Words with a dollar sign are replaced.
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  rules:
  - host: site.example
    http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: own}
spec: {selfSigned: {}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: site}
spec: {secretName: site, dnsNames: [site.example], issuerRef: {name: own}, privateKey: {algorithm: ECDSA}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: scratch}
provisioner: rancher.io/local-path
reclaimPolicy: Delete
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: data}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: db}
spec:
  nodeSelector: {kubernetes.io/hostname: s4}
  terminationGracePeriodSeconds: 1
  activeDeadlineSeconds: 864000 # no step may use it up
  containers:
  - name: main
    image: hello:1
    command: [sh, -c, "echo row >/data/rows; exec sleep 864000"]
    volumeMounts: [{name: data, mountPath: /data}, {name: token, mountPath: /identity}]
  volumes:
  - {name: data, persistentVolumeClaim: {claimName: data}}
  - {name: token, projected: {sources: [{serviceAccountToken: {path: token, audience: year, expirationSeconds: 3600}}]}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: report}
spec:
  schedule: "$JOBS"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: main, image: "hello:1", command: [echo, done]}]
---
apiVersion: v1
kind: Secret
metadata: {name: backups}
stringData: {RESTIC_PASSWORD: year}
---
apiVersion: storage.orchestrator/v1
kind: BackupLocation
metadata: {name: default}
spec: {directory: $DIRECTORY, secretRef: {namespace: default, name: backups}, namespaces: ["*"]}
---
apiVersion: storage.orchestrator/v1
kind: VolumeBackupSchedule
metadata: {name: data}
spec: {schedule: "$BACKUPS", claimName: data, keep: {last: 2}}
