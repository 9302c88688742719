# Applied twice, with "second" replaced by "first" the first time, so that workloads have two revisions.
# A line "# include FILE" stands for that file at that indentation.
{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: important}, value: 1000}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: settings}, data: {color: blue, version: second}}
---
{apiVersion: v1, kind: Secret, metadata: {name: credentials}, stringData: {password: throwaway}}
---
apiVersion: v1
kind: Secret
metadata: {name: registry}
type: kubernetes.io/dockerconfigjson
stringData: {.dockerconfigjson: '{"auths": {}}'}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: shared}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: deployment-minimal}
spec:
  replicas: 2
  selector: {matchLabels: {app: deployment-minimal}}
  template:
    metadata: {labels: {app: deployment-minimal}}
    spec:
      containers: [{name: web, image: "hello:1"}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: deployment-rich}
spec:
  revisionHistoryLimit: 5
  strategy: {rollingUpdate: {maxSurge: 100%, maxUnavailable: 0}}
  selector: {matchLabels: {app: deployment-rich}}
  template:
    metadata: {labels: {app: deployment-rich, tier: rich}, annotations: {note: "a <b> & c"}}
    spec:
      # include rich-pod.yaml
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: statefulset-minimal}
spec:
  serviceName: headless
  selector: {matchLabels: {app: statefulset-minimal}}
  template:
    metadata: {labels: {app: statefulset-minimal}}
    spec:
      containers: [{name: web, image: "hello:1"}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: statefulset-rich}
spec:
  serviceName: headless
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
  selector: {matchLabels: {app: statefulset-rich}}
  template:
    metadata: {labels: {app: statefulset-rich, tier: rich}, annotations: {note: "a <b> & c"}}
    spec:
      # include rich-pod.yaml
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: daemonset-minimal}
spec:
  selector: {matchLabels: {app: daemonset-minimal}}
  template:
    metadata: {labels: {app: daemonset-minimal}}
    spec:
      containers: [{name: web, image: "hello:1"}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: daemonset-rich}
spec:
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 1}}
  selector: {matchLabels: {app: daemonset-rich}}
  template:
    metadata: {labels: {app: daemonset-rich, tier: rich}, annotations: {note: "a <b> & c"}}
    spec:
      # include rich-pod.yaml
