apiVersion: batch/v1
kind: CronJob
metadata: {name: early}
spec:
  schedule: "40,50 5 * * *"
  timeZone: Asia/Kolkata
  concurrencyPolicy: Replace
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: OnFailure
          containers:
            - {name: work, image: "slow:1"}
