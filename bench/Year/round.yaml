# A deploy, and a Job whose volume then goes through the trash. $ROUND is replaced.
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  replicas: 2
  strategy: {rollingUpdate: {maxSurge: 2, maxUnavailable: 0}}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      terminationGracePeriodSeconds: 5
      containers:
      - name: main
        image: hello:1
        command: [sh, -c, "echo $ROUND >/tmp/index.html; exec httpd -f -p 8080 -h /tmp"]
        readinessProbe: {httpGet: {port: 8080, path: /}, periodSeconds: 2, timeoutSeconds: 5}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: scratch-$ROUND}
spec: {storageClassName: scratch, accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Mi}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: job-$ROUND}
spec:
  template:
    spec:
      restartPolicy: Never
      volumes: [{name: data, persistentVolumeClaim: {claimName: scratch-$ROUND}}]
      containers:
      - name: main
        image: hello:1
        command: [sh, -c, "cat /bin/busybox >/data/file"]
        volumeMounts: [{name: data, mountPath: /data}]
