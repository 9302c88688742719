# For debian13.sh. The probe uses the host's curl, because busybox cannot verify a certificate.
apiVersion: v1
kind: ConfigMap
metadata: {name: probe}
data:
  run: |
    set -ex
    busybox ln -sfn usr/lib /lib
    busybox ln -sfn usr/lib64 /lib64
    cd /var/run/secrets/kubernetes.io/serviceaccount
    /usr/bin/curl -sSf -m 10 http://site
    /usr/bin/curl -sSf -m 10 --cacert ca.crt --variable token@token --expand-oauth2-bearer '{{token}}' https://kubernetes.default.svc/api
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: site}
spec:
  serviceName: site
  selector: {matchLabels: {app: site}}
  template:
    metadata: {labels: {app: site}}
    spec:
      containers:
        - name: web
          image: hello:1
          volumeMounts: [{name: usr, mountPath: /usr, readOnly: true}, {name: probe, mountPath: /probe}]
      volumes: [{name: usr, hostPath: {path: /usr}}, {name: probe, configMap: {name: probe}}]
---
apiVersion: v1
kind: Service
metadata: {name: site}
spec: {selector: {app: site}, ports: [{port: 80, targetPort: 8080}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: site}
spec:
  tls: [{hosts: [site.example], secretName: site}]
  rules:
    - host: site.example
      http:
        paths: [{path: /, pathType: Prefix, backend: {service: {name: site, port: {number: 80}}}}]
