# Applied once for each node, with its NUMBER and the name of the NODE.
apiVersion: v1
kind: Pod
metadata: {name: web-NUMBER, labels: {app: web, pod: web-NUMBER}}
spec:
  nodeName: NODE
  hostname: web-NUMBER
  subdomain: pods
  terminationGracePeriodSeconds: 1
  containers:
    - name: web
      image: site:1
      readinessProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, timeoutSeconds: 5}
      volumeMounts: [{name: usr, mountPath: /usr, readOnly: true}]
  volumes: [{name: usr, hostPath: {path: /usr}}]
---
apiVersion: v1
kind: Service
metadata: {name: pods}
spec: {clusterIP: None, selector: {app: web}, ports: [{port: 8080}]}
---
apiVersion: v1
kind: Service
metadata: {name: web-NUMBER}
spec: {selector: {pod: web-NUMBER}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web-NUMBER}
spec:
  tls: [{hosts: [web-NUMBER.site.example], secretName: site}]
  rules:
    - host: web-NUMBER.site.example
      http:
        paths: [{path: /, pathType: Prefix, backend: {service: {name: web-NUMBER, port: {number: 80}}}}]
