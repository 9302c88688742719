apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: outer}
spec:
  gatewayClassName: orch
  listeners:
    - {name: http, port: 80, protocol: HTTP, tls: {certificateRefs: [{name: a}]}}
    - {name: http, port: 0, protocol: HTTPS, hostname: 10.0.0.1}
    - {name: other, port: 443, protocol: TLS}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: web, annotations: {ingress.orchestrator/rate-limit: many}}
spec:
  hostnames: [Web.example]
  rules:
    - matches:
        - {path: {value: v1}, method: FETCH}
        - {path: {type: Exact, value: "/a/../b?c"}, headers: [{name: "a b", value: c}, {name: X, value: a}, {name: x, value: b}]}
      filters:
        - {type: RequestRedirect, requestRedirect: {scheme: ftp, statusCode: 200, port: 70000}}
        - {type: URLRewrite, urlRewrite: {path: {type: ReplacePrefixMatch, replacePrefixMatch: /v2}}}
        - {type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: Host, value: a}, {name: X-Line, value: "a\nb"}]}}
        - {type: ResponseHeaderModifier}
      backendRefs: [{name: web, port: 80, namespace: other, weight: -1}]
      timeouts: {request: 1s, backendRequest: 2s}
    - timeouts: {request: soon}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: mirror}
spec:
  parentRefs: [{name: outer}]
  rules:
    - matches: [{path: {type: RegularExpression, value: "/(?!a).*"}}]
      filters: [{type: RequestMirror, requestMirror: {backendRef: {name: copy, port: 80}, percent: 101}}]
      backendRefs: [{name: web, port: 80}]
