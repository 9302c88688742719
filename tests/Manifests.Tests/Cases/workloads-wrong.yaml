apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db.one}
spec:
  serviceName: Db
  podManagementPolicy: Paralell
  updateStrategy: {type: OnDelete, rollingUpdate: {partition: -1}}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: other}}
    spec: {hostPID: true, containers: [{name: db, image: "db:1"}]}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: agent}
spec:
  selector: {matchLabels: {app: agent}}
  template:
    metadata: {labels: {app: agent}}
    spec: {restartPolicy: Never, containers: [{name: agent, image: "agent:1"}]}
  updateStrategy: {rollingUpdate: {maxUnavailable: 1, maxSurge: 1}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: work}
spec:
  completionMode: Indexed
  parallelism: -1
  podFailurePolicy:
    rules: [{action: FailJob, onExitCodes: {containerName: other, operator: In, values: [0]}}, {action: Count}]
  template:
    spec: {containers: [{name: work, image: "work:1"}]}
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: a-name-that-is-longer-than-the-fifty-two-that-are-left}
spec:
  schedule: "61 3 * *"
  timeZone: Mars/Olympus
  jobTemplate:
    spec:
      template:
        spec: {restartPolicy: OnFailure, containers: []}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: late}
spec:
  minReadySeconds: 30
  progressDeadlineSeconds: 30
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
