# What the team adds to the Helm release "site".
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: site}
spec:
  tls: [{hosts: [site.example], secretName: site-tls}]
  rules:
    - host: site.example
      http:
        paths:
          - {path: /, pathType: Prefix, backend: {service: {name: site, port: {number: 80}}}}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: fetch}
spec:
  schedule: "* * * * *"
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: OnFailure
          containers:
            - {name: fetch, image: "hello:1", command: [busybox, timeout, "10", wget, -qO-, "http://site/"]}
