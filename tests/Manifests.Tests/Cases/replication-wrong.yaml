apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data
  annotations:
    storage.orchestrator/replicated: "yes"
    storage.orchestrator/promote-after: 5s
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
---
apiVersion: storage.orchestrator/v1
kind: VolumeMove
metadata: {name: promote}
spec:
  claimName: data
  node: n2
  promote: {machineIsOff: true}
