apiVersion: v1
kind: Service
metadata:
  name: web
  finalizers: [keep]
spec:
  type: NodePort
  sessionAffinity: ClientIP
  selector: {app: web}
  ports: [{port: 80, nodePort: 30080}]
---
apiVersion: v1
kind: Pod
metadata: {name: web, uid: "123", creationTimestamp: "2020-01-01T00:00:00Z"}
spec:
  dnsPolicy: ClusterFirst
  containers:
    - name: web
      image: web:1
      resizePolicy: [{resourceName: cpu, restartPolicy: NotRequired}]
      securityContext: {windowsOptions: {runAsUserName: web}}
