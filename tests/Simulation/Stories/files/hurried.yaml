apiVersion: batch/v1
kind: Job
metadata: {name: hurried}
spec:
  activeDeadlineSeconds: 60
  template:
    spec:
      restartPolicy: Never
      containers:
        - {name: work, image: "slow:1"}
