# A web application with HTTPS, probes, autoscaling and a disruption budget. Change the image, the port and the host.
# The certificate needs a ClusterIssuer named letsencrypt: see docs/ingress.md.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  # No replicas here: each apply would undo the autoscaler's choice.
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      containers:
        - name: web
          image: hello:1
          ports:
            - {name: http, containerPort: 8080}
          resources:
            requests: {cpu: 100m, memory: 64Mi} # what the scheduler reserves
            limits: {memory: 256Mi}
          startupProbe: # allows a minute to start, before the other probes begin
            httpGet: {path: /, port: http}
            periodSeconds: 2
            failureThreshold: 30
          readinessProbe: # while it fails, the pod gets no requests
            httpGet: {path: /, port: http}
            periodSeconds: 5
          livenessProbe: # when it fails, the container restarts; so it should not depend on a database
            tcpSocket: {port: http}
---
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata:
  name: web
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}
  minReplicas: 2
  maxReplicas: 10
  metrics:
    - type: Resource
      resource:
        name: cpu
        target: {type: Utilization, averageUtilization: 70} # percent of the request
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: web
spec:
  maxUnavailable: 1 # during a drain
  selector:
    matchLabels: {app: web}
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: {app: web}
  ports:
    - {port: 80, targetPort: http}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: web
  annotations:
    cert-manager.io/cluster-issuer: letsencrypt
spec:
  tls:
    - {hosts: [shop.example.com], secretName: web-tls}
  rules:
    - host: shop.example.com
      http:
        paths:
          - path: /
            pathType: Prefix
            backend:
              service: {name: web, port: {number: 80}}
