# Applied with kubectl. Only "roaming" runs on n2, the node that shuts down.
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: fenced}
spec:
  selector: {matchLabels: {app: fenced}}
  template:
    metadata: {labels: {app: fenced}, annotations: {node.orchestrator/automatic-failover: "true"}}
    spec:
      nodeSelector: {kubernetes.io/hostname: s1}
      containers: [{name: web, image: "hello:1"}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: unfenced}
spec:
  selector: {matchLabels: {app: unfenced}}
  template:
    metadata: {labels: {app: unfenced}}
    spec:
      nodeSelector: {kubernetes.io/hostname: s1}
      containers: [{name: web, image: "hello:1"}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: roaming}
spec:
  selector: {matchLabels: {app: roaming}}
  template:
    metadata: {labels: {app: roaming}}
    spec:
      terminationGracePeriodSeconds: 5
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 100, preference: {matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [n2]}]}}
      containers: [{name: web, image: "hello:1", lifecycle: {preStop: {exec: {command: [/bin/sh, -c, exit 1]}}}}]
---
apiVersion: v1
kind: Pod
metadata: {name: device}
spec:
  containers: [{name: web, image: "hello:1", resources: {limits: {example.com/dongle: 1}}}]
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: trashed}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: v1
kind: Pod
metadata: {name: trashed}
spec:
  terminationGracePeriodSeconds: 1
  nodeSelector: {kubernetes.io/hostname: s1}
  containers: [{name: web, image: "hello:1", volumeMounts: [{name: data, mountPath: /data}]}]
  volumes: [{name: data, persistentVolumeClaim: {claimName: trashed}}]
---
# It selects no pod, which raises an alert.
{apiVersion: v1, kind: Service, metadata: {name: empty}, spec: {selector: {app: absent}, ports: [{port: 80}]}}
---
apiVersion: v1
kind: Namespace
metadata:
  name: granted
  annotations:
    ingress.orchestrator/hosts: granted.example
    ingress.orchestrator/allowed-upstreams: 10.88.0.2/32
    ingress.orchestrator/limit-factor: "2"
---
apiVersion: v1
kind: Service
metadata: {name: outside, namespace: granted}
spec: {type: ExternalName, externalName: outside.example, ports: [{port: 80}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: outside
  namespace: granted
  annotations: {nginx.ingress.kubernetes.io/auth-url: "http://10.88.0.2/auth"}
spec:
  rules:
    - host: granted.example
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: outside, port: {number: 80}}}}]}
---
# An ingress stores its ports only for a listener on another port than 80 and 443.
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: internal}
spec: {gatewayClassName: orch, listeners: [{name: http, protocol: HTTP, port: 8080}]}
---
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: self-signed}
spec: {selfSigned: {crlDistributionPoints: ["http://ca.example/crl"]}}
---
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: ca}
spec:
  ca:
    secretName: root
    crlDistributionPoints: ["http://ca.example/crl"]
    ocspServers: ["http://ca.example/ocsp"]
    issuingCertificateURLs: ["http://ca.example/root"]
---
{apiVersion: cert-manager.io/v1, kind: Issuer, metadata: {name: own}, spec: {ca: {secretName: root}}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: root}
spec:
  secretName: root
  isCA: true
  commonName: throwaway-test-key
  privateKey: {algorithm: ECDSA}
  issuerRef: {kind: ClusterIssuer, name: self-signed}
---
{apiVersion: v1, kind: Secret, metadata: {name: keystore}, stringData: {password: throwaway}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: leaf}
spec:
  secretName: leaf
  dnsNames: [leaf.example]
  issuerRef: {name: own}
  secretTemplate: {labels: {team: a}, annotations: {note: kept}}
  additionalOutputFormats: [{type: CombinedPEM}]
  keystores: {pkcs12: {create: true, passwordSecretRef: {name: keystore, key: password}}}
