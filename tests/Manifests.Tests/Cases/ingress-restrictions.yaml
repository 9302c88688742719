apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: app
  annotations:
    nginx.ingress.kubernetes.io/auth-type: basic
    nginx.ingress.kubernetes.io/server-snippet: deny all;
    nginx.ingress.kubernetes.io/enable-modsecurity: "false"
    nginx.ingress.kubernetes.io/proxy-buffer-size: 8k
    example.com/owner: shop
spec:
  rules:
    - host: app.example
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: of-another-class
  annotations:
    nginx.ingress.kubernetes.io/auth-type: basic
spec:
  ingressClassName: traefik
  defaultBackend: {service: {name: web, port: {number: 80}}}
---
apiVersion: v1
kind: Service
metadata:
  name: web
  annotations:
    haproxy-ingress.github.io/allowlist-source-range: 10.0.0.0/8
    traefik.ingress.kubernetes.io/service.sticky.cookie: "true"
spec:
  ports: [{port: 80}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata:
  name: app
  annotations:
    traefik.ingress.kubernetes.io/router.middlewares: default-auth@kubernetescrd
spec:
  parentRefs: [{name: door}]
  rules:
    - backendRefs: [{name: web, port: 80}]
