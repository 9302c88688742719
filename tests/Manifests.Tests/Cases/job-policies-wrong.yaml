apiVersion: batch/v1
kind: Job
metadata: {name: not-indexed}
spec:
  backoffLimitPerIndex: -1
  managedBy: queue
  manualSelector: true
  successPolicy: {rules: []}
  template: {spec: {restartPolicy: Never, containers: [{name: main, image: work}]}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: indexed}
spec:
  completionMode: Indexed
  completions: 4
  maxFailedIndexes: 5
  podReplacementPolicy: TerminatingOrFailed
  podFailurePolicy: {rules: [{action: FailIndex, onExitCodes: {operator: In, values: [1]}}]}
  selector: {matchLabels: {app: work}}
  successPolicy:
    rules:
    - {}
    - {succeededIndexes: "2,1"}
    - {succeededIndexes: "0-4"}
    - {succeededIndexes: "0,2", succeededCount: 3}
  template: {spec: {restartPolicy: Never, containers: [{name: main, image: work}]}}
