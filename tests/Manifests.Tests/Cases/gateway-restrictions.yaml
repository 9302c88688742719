apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: client-certificates}
spec:
  gatewayClassName: orch
  tls:
    frontend: {default: {validation: {caCertificateRefs: [{kind: ConfigMap, name: ca}]}}}
  listeners:
    - name: https
      port: 443
      protocol: HTTPS
      tls:
        certificateRefs: [{name: site}]
        frontendValidation: {caCertificateRefs: [{kind: ConfigMap, name: ca}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: no-restriction}
spec:
  gatewayClassName: orch
  tls:
    backend: {clientCertificateRef: {name: client}}
  listeners: [{name: http, port: 80, protocol: HTTP}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: filters}
spec:
  parentRefs: [{name: no-restriction}]
  rules:
    - filters: [{type: ExtensionRef, extensionRef: {group: traefik.io, kind: Middleware, name: auth}}]
      backendRefs: [{name: web, port: 80}]
    - filters: [{type: ExternalAuth, externalAuth: {protocol: HTTP, backendRef: {name: auth, port: 80}}}]
      backendRefs: [{name: web, port: 80}]
    - backendRefs: [{name: web, port: 80, filters: [{type: ExtensionRef}]}]
