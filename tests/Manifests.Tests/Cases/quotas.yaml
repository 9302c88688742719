apiVersion: v1
kind: ResourceQuota
metadata: {name: all}
spec: {hard: {pods: 10, cpu: 4, requests.memory: 8Gi, limits.cpu: 8, ephemeral-storage: 1Gi, requests.nvidia.com/gpu: 2, count/pods: 10}}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: others}
spec: {hard: {services: 5, requests.storage: 1Ti, count/deployments.apps: 3, persistentvolumeclaims: 2, fast.storageclass.storage.k8s.io/requests.storage: 1Gi, pods: -1}}
---
apiVersion: v1
kind: ResourceQuota
metadata: {name: scopes}
spec:
  hard: {pods: 1, services: 1, deployments: 1}
  scopes: [Terminating, NotTerminating]
  scopeSelector:
    matchExpressions:
    - {scopeName: BestEffort, operator: DoesNotExist}
    - {scopeName: PriorityClass, operator: In}
