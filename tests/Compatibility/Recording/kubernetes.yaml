# Applied with kubectl to the namespace "team", after workloads.yaml, so that workloads have Kubernetes' behaviour.
{apiVersion: v1, kind: ServiceAccount, metadata: {name: worker}}
---
{apiVersion: example.com/v1, kind: Widget, metadata: {name: first}, spec: {ratio: 0.5, tags: [a, ü], enabled: false}}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: operator}
spec: {holderIdentity: first, leaseDurationSeconds: 15}
---
apiVersion: v1
kind: ReplicationController
metadata: {name: legacy}
spec:
  template:
    metadata: {labels: {app: legacy}}
    spec:
      containers: [{name: web, image: "hello:1"}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: job-account}
spec:
  template:
    spec:
      restartPolicy: Never
      serviceAccountName: worker
      enableServiceLinks: false
      containers: [{name: web, image: "hello:1", command: [/bin/echo, done]}]
