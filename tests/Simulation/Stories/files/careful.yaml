apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
  annotations: {rollout.orchestrator/auto-rollback: "false"}
spec:
  replicas: 2
  minReadySeconds: 30
  revisionHistoryLimit: 1
  progressDeadlineSeconds: 120
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      containers:
        - {name: web, image: "web:1"}
