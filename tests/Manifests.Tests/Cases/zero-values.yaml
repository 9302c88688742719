apiVersion: v1
kind: Pod
metadata: {name: web, namespace: "", creationTimestamp: null}
spec:
  nodeName: ""
  nodeSelector:
  priorityClassName: ""
  dnsPolicy: ""
  restartPolicy: ""
  terminationGracePeriodSeconds: 0 # a pointer upstream, so it counts
  tolerations: [{operator: Exists, effect: ""}]
  containers:
  - name: web
    image: web:1
    imagePullPolicy: ""
    ports: [{containerPort: 8e1, hostPort: 0, protocol: ""}]
    env: [{name: ID, value: 0x1F}]
    readinessProbe: {tcpSocket: {port: 0x50}, periodSeconds: 0}
  volumes: [{name: a, emptyDir: {medium: ""}}, {name: b, hostPath: {path: /tmp, type: ""}}]
status: {}
