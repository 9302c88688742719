# The remaining kinds. Applied once, after the snapshot, so that they are read from the Raft log.
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: replicaset-minimal}
spec:
  selector: {matchLabels: {app: replicaset-minimal}}
  template:
    metadata: {labels: {app: replicaset-minimal}}
    spec:
      containers: [{name: web, image: "hello:1"}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: job-minimal}
spec:
  template:
    spec:
      restartPolicy: Never
      containers: [{name: web, image: "hello:1", command: [/bin/echo, done]}]
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: cronjob-minimal}
spec:
  schedule: "0 0 29 2 *"
  jobTemplate:
    spec:
      template:
        spec:
          restartPolicy: Never
          containers: [{name: web, image: "hello:1"}]
---
apiVersion: v1
kind: Pod
metadata: {name: pod-minimal}
spec:
  containers: [{name: web, image: "hello:1"}]
---
apiVersion: apps/v1
kind: ReplicaSet
metadata: {name: replicaset-rich}
spec:
  selector: {matchLabels: {app: replicaset-rich}}
  template:
    metadata: {labels: {app: replicaset-rich, tier: rich}, annotations: {note: "a <b> & c"}}
    spec:
      # include rich-pod.yaml
---
apiVersion: batch/v1
kind: Job
metadata: {name: job-rich}
spec:
  completions: 1
  completionMode: Indexed
  template:
    metadata: {labels: {app: job-rich, tier: rich}, annotations: {note: "a <b> & c"}}
    spec:
      restartPolicy: OnFailure
      # include rich-pod.yaml
---
apiVersion: batch/v1
kind: CronJob
metadata: {name: cronjob-rich}
spec:
  schedule: "0 0 29 2 *"
  suspend: true
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      template:
        metadata: {labels: {app: cronjob-rich, tier: rich}, annotations: {note: "a <b> & c"}}
        spec:
          restartPolicy: Never
          # include rich-pod.yaml
---
apiVersion: v1
kind: Pod
metadata: {name: pod-rich}
spec:
  # include rich-pod.yaml
---
{apiVersion: v1, kind: Namespace, metadata: {name: limited, labels: {team: a}}}
---
apiVersion: v1
kind: LimitRange
metadata: {name: defaults, namespace: limited}
spec: {limits: [{type: Container, default: {memory: 32Mi}, defaultRequest: {cpu: 10m, memory: 8Mi}}]}
---
{apiVersion: v1, kind: ResourceQuota, metadata: {name: quota, namespace: limited}, spec: {hard: {pods: "10"}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: limited, namespace: limited}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: limited}}
  template:
    metadata: {labels: {app: limited}}
    spec:
      containers: [{name: web, image: "hello:1"}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: from-rich, namespace: limited}
spec:
  podSelector: {}
  ingress:
    - from: [{namespaceSelector: {}, podSelector: {matchLabels: {tier: rich}}}, {ipBlock: {cidr: 192.0.2.0/24}}]
      ports: [{port: 8080}]
---
{apiVersion: scheduling.x-k8s.io/v1alpha1, kind: PodGroup, metadata: {name: gang}, spec: {minMember: 2}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: web}
spec: {minAvailable: 50%, selector: {matchLabels: {app: deployment-rich}}}
---
# Its target requests no CPU, so its status does not follow the load.
apiVersion: autoscaling/v2
kind: HorizontalPodAutoscaler
metadata: {name: web}
spec:
  scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: deployment-minimal}
  maxReplicas: 3
  metrics: [{type: Resource, resource: {name: cpu, target: {type: Utilization, averageUtilization: 80}}}]
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: manual}
provisioner: kubernetes.io/no-provisioner
volumeBindingMode: WaitForFirstConsumer
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {type: LoadBalancer, selector: {app: deployment-rich}, ports: [{port: 80, targetPort: http}]}
---
apiVersion: v1
kind: Service
metadata: {name: headless}
spec: {clusterIP: None, selector: {app: statefulset-rich}, ports: [{port: 8080}]}
---
{apiVersion: metallb.io/v1beta1, kind: IPAddressPool, metadata: {name: pool}, spec: {addresses: [10.88.0.200-10.88.0.210]}}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web}
spec:
  tls: [{hosts: [web.example], secretName: web-tls}]
  rules:
    - host: web.example
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: pending}
spec:
  acme:
    server: https://127.0.0.1:14000/directory
    caBundle: CA_BUNDLE
    privateKeySecretRef: {name: acme-account}
    solvers: [{http01: {ingress: {}}}]
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: acme, annotations: {cert-manager.io/cluster-issuer: pending}}
spec:
  tls: [{hosts: [acme.example], secretName: acme-tls}]
  rules:
    - host: acme.example
      http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: edge}
spec: {gatewayClassName: orch, listeners: [{name: http, protocol: HTTP, port: 80}]}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: api}
spec:
  parentRefs: [{name: edge}]
  hostnames: [api.example]
  rules:
    - matches: [{path: {type: PathPrefix, value: /v1}, headers: [{name: X-Tenant, value: a}]}]
      filters: [{type: RequestHeaderModifier, requestHeaderModifier: {set: [{name: X-Route, value: api}]}}]
      backendRefs: [{name: web, port: 80}]
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: widgets.example.com}
spec:
  group: example.com
  scope: Namespaced
  names: {kind: Widget, plural: widgets}
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec:
              type: object
              x-kubernetes-preserve-unknown-fields: true
              properties: {size: {type: integer, default: 3}}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: sized}
spec: {storageClassName: orch-sized, accessModes: [ReadWriteOnce], resources: {requests: {storage: 256Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: sized}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: sized}}
  template:
    metadata: {labels: {app: sized}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: web, image: "hello:1", volumeMounts: [{name: data, mountPath: /data}]}]
      volumes: [{name: data, persistentVolumeClaim: {claimName: sized}}]
---
{apiVersion: v1, kind: Secret, metadata: {name: backups}, stringData: {RESTIC_PASSWORD: throwaway}}
---
apiVersion: storage.orchestrator/v1
kind: BackupLocation
metadata: {name: default}
spec: {directory: /var/lib/orch-fixtures/backups, secretRef: {namespace: default, name: backups}, namespaces: ["*"]}
---
apiVersion: storage.orchestrator/v1
kind: VolumeBackupSchedule
metadata: {name: leap-day}
spec: {schedule: "0 0 29 2 *", suspend: true, claimName: plain, keep: {daily: 7}}
