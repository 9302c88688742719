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
      terminationGracePeriodSeconds: 1
      priorityClassName: important
      nodeSelector: {kubernetes.io/os: linux}
      imagePullSecrets: [{name: registry}]
      hostAliases: [{ip: 192.0.2.1, hostnames: [legacy.example]}]
      dnsConfig: {searches: [example], options: [{name: ndots, value: "2"}]}
      tolerations: [{key: dedicated, value: web, effect: NoSchedule}, {key: flaky, operator: Exists, effect: NoExecute, tolerationSeconds: 60}]
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {tier: rich}}}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 10, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 5
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchExpressions: [{key: tier, operator: In, values: [rich]}]}}
      securityContext:
        fsGroup: 2000
        supplementalGroups: [3000]
        seccompProfile: {type: RuntimeDefault}
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "80"}]
      initContainers:
        - {name: init, image: "hello:1", command: [/bin/echo, "<prepared> & ünïcode"]}
        - {name: sidecar, image: "hello:1", restartPolicy: Always, command: [/bin/sleep, "86400"]}
      containers:
        - name: web
          image: hello:1
          imagePullPolicy: IfNotPresent
          workingDir: /www
          terminationMessagePolicy: FallbackToLogsOnError
          ports: [{name: http, containerPort: 8080}, {containerPort: 5353, protocol: UDP}]
          resources:
            requests: {cpu: 0.01, memory: 8Mi}
            limits: {cpu: 500m, memory: 64M}
          env:
            - {name: VERSION, value: second}
            - {name: EMPTY, value: ""}
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
            - {name: COLOR, valueFrom: {configMapKeyRef: {name: settings, key: color}}}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: credentials, key: password}}}
          envFrom: [{prefix: APP_, configMapRef: {name: settings}}, {secretRef: {name: absent, optional: true}}]
          volumeMounts:
            - {name: scratch, mountPath: /scratch}
            - {name: memory, mountPath: /memory}
            - {name: settings, mountPath: /etc/color, subPath: color}
            - {name: credentials, mountPath: /credentials, readOnly: true}
            - {name: labels, mountPath: /labels}
            - {name: projected, mountPath: /projected}
            - {name: shared, mountPath: /shared}
          startupProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, failureThreshold: 120}
          readinessProbe: {httpGet: {port: http, httpHeaders: [{name: X-Probe, value: readiness}]}, timeoutSeconds: 20}
          livenessProbe: {exec: {command: [/bin/echo]}, timeoutSeconds: 20}
          lifecycle:
            postStart: {exec: {command: [/bin/echo, started]}}
            preStop: {sleep: {seconds: 1}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {add: [NET_BIND_SERVICE], drop: [NET_RAW]}}
        - name: worker
          image: hello:1
          command: [/bin/sleep]
          args: ["86400"]
          stdin: true
          securityContext: {runAsUser: 1000, runAsNonRoot: true, readOnlyRootFilesystem: true}
          livenessProbe: {grpc: {port: 9090}, initialDelaySeconds: 3600}
      volumes:
        - {name: scratch, emptyDir: {}}
        - {name: memory, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: host, hostPath: {path: /usr/share, type: Directory}}
        - {name: settings, configMap: {name: settings}}
        - {name: credentials, secret: {secretName: credentials, items: [{key: password, path: password, mode: 256}]}}
        - {name: labels, downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}
        - {name: shared, persistentVolumeClaim: {claimName: shared}}
        - name: projected
          projected:
            sources:
              - configMap: {name: settings}
              - secret: {name: credentials}
              - downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}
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
      terminationGracePeriodSeconds: 1
      priorityClassName: important
      nodeSelector: {kubernetes.io/os: linux}
      imagePullSecrets: [{name: registry}]
      hostAliases: [{ip: 192.0.2.1, hostnames: [legacy.example]}]
      dnsConfig: {searches: [example], options: [{name: ndots, value: "2"}]}
      tolerations: [{key: dedicated, value: web, effect: NoSchedule}, {key: flaky, operator: Exists, effect: NoExecute, tolerationSeconds: 60}]
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {tier: rich}}}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 10, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 5
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchExpressions: [{key: tier, operator: In, values: [rich]}]}}
      securityContext:
        fsGroup: 2000
        supplementalGroups: [3000]
        seccompProfile: {type: RuntimeDefault}
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "80"}]
      initContainers:
        - {name: init, image: "hello:1", command: [/bin/echo, "<prepared> & ünïcode"]}
        - {name: sidecar, image: "hello:1", restartPolicy: Always, command: [/bin/sleep, "86400"]}
      containers:
        - name: web
          image: hello:1
          imagePullPolicy: IfNotPresent
          workingDir: /www
          terminationMessagePolicy: FallbackToLogsOnError
          ports: [{name: http, containerPort: 8080}, {containerPort: 5353, protocol: UDP}]
          resources:
            requests: {cpu: 0.01, memory: 8Mi}
            limits: {cpu: 500m, memory: 64M}
          env:
            - {name: VERSION, value: second}
            - {name: EMPTY, value: ""}
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
            - {name: COLOR, valueFrom: {configMapKeyRef: {name: settings, key: color}}}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: credentials, key: password}}}
          envFrom: [{prefix: APP_, configMapRef: {name: settings}}, {secretRef: {name: absent, optional: true}}]
          volumeMounts:
            - {name: scratch, mountPath: /scratch}
            - {name: memory, mountPath: /memory}
            - {name: settings, mountPath: /etc/color, subPath: color}
            - {name: credentials, mountPath: /credentials, readOnly: true}
            - {name: labels, mountPath: /labels}
            - {name: projected, mountPath: /projected}
            - {name: shared, mountPath: /shared}
          startupProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, failureThreshold: 120}
          readinessProbe: {httpGet: {port: http, httpHeaders: [{name: X-Probe, value: readiness}]}, timeoutSeconds: 20}
          livenessProbe: {exec: {command: [/bin/echo]}, timeoutSeconds: 20}
          lifecycle:
            postStart: {exec: {command: [/bin/echo, started]}}
            preStop: {sleep: {seconds: 1}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {add: [NET_BIND_SERVICE], drop: [NET_RAW]}}
        - name: worker
          image: hello:1
          command: [/bin/sleep]
          args: ["86400"]
          stdin: true
          securityContext: {runAsUser: 1000, runAsNonRoot: true, readOnlyRootFilesystem: true}
          livenessProbe: {grpc: {port: 9090}, initialDelaySeconds: 3600}
      volumes:
        - {name: scratch, emptyDir: {}}
        - {name: memory, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: host, hostPath: {path: /usr/share, type: Directory}}
        - {name: settings, configMap: {name: settings}}
        - {name: credentials, secret: {secretName: credentials, items: [{key: password, path: password, mode: 256}]}}
        - {name: labels, downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}
        - {name: shared, persistentVolumeClaim: {claimName: shared}}
        - name: projected
          projected:
            sources:
              - configMap: {name: settings}
              - secret: {name: credentials}
              - downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}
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
      terminationGracePeriodSeconds: 1
      priorityClassName: important
      nodeSelector: {kubernetes.io/os: linux}
      imagePullSecrets: [{name: registry}]
      hostAliases: [{ip: 192.0.2.1, hostnames: [legacy.example]}]
      dnsConfig: {searches: [example], options: [{name: ndots, value: "2"}]}
      tolerations: [{key: dedicated, value: web, effect: NoSchedule}, {key: flaky, operator: Exists, effect: NoExecute, tolerationSeconds: 60}]
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {tier: rich}}}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 10, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 5
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchExpressions: [{key: tier, operator: In, values: [rich]}]}}
      securityContext:
        fsGroup: 2000
        supplementalGroups: [3000]
        seccompProfile: {type: RuntimeDefault}
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "80"}]
      initContainers:
        - {name: init, image: "hello:1", command: [/bin/echo, "<prepared> & ünïcode"]}
        - {name: sidecar, image: "hello:1", restartPolicy: Always, command: [/bin/sleep, "86400"]}
      containers:
        - name: web
          image: hello:1
          imagePullPolicy: IfNotPresent
          workingDir: /www
          terminationMessagePolicy: FallbackToLogsOnError
          ports: [{name: http, containerPort: 8080}, {containerPort: 5353, protocol: UDP}]
          resources:
            requests: {cpu: 0.01, memory: 8Mi}
            limits: {cpu: 500m, memory: 64M}
          env:
            - {name: VERSION, value: second}
            - {name: EMPTY, value: ""}
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
            - {name: COLOR, valueFrom: {configMapKeyRef: {name: settings, key: color}}}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: credentials, key: password}}}
          envFrom: [{prefix: APP_, configMapRef: {name: settings}}, {secretRef: {name: absent, optional: true}}]
          volumeMounts:
            - {name: scratch, mountPath: /scratch}
            - {name: memory, mountPath: /memory}
            - {name: settings, mountPath: /etc/color, subPath: color}
            - {name: credentials, mountPath: /credentials, readOnly: true}
            - {name: labels, mountPath: /labels}
            - {name: projected, mountPath: /projected}
            - {name: shared, mountPath: /shared}
          startupProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, failureThreshold: 120}
          readinessProbe: {httpGet: {port: http, httpHeaders: [{name: X-Probe, value: readiness}]}, timeoutSeconds: 20}
          livenessProbe: {exec: {command: [/bin/echo]}, timeoutSeconds: 20}
          lifecycle:
            postStart: {exec: {command: [/bin/echo, started]}}
            preStop: {sleep: {seconds: 1}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {add: [NET_BIND_SERVICE], drop: [NET_RAW]}}
        - name: worker
          image: hello:1
          command: [/bin/sleep]
          args: ["86400"]
          stdin: true
          securityContext: {runAsUser: 1000, runAsNonRoot: true, readOnlyRootFilesystem: true}
          livenessProbe: {grpc: {port: 9090}, initialDelaySeconds: 3600}
      volumes:
        - {name: scratch, emptyDir: {}}
        - {name: memory, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: host, hostPath: {path: /usr/share, type: Directory}}
        - {name: settings, configMap: {name: settings}}
        - {name: credentials, secret: {secretName: credentials, items: [{key: password, path: password, mode: 256}]}}
        - {name: labels, downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}
        - {name: shared, persistentVolumeClaim: {claimName: shared}}
        - name: projected
          projected:
            sources:
              - configMap: {name: settings}
              - secret: {name: credentials}
              - downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}
---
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
      terminationGracePeriodSeconds: 1
      priorityClassName: important
      nodeSelector: {kubernetes.io/os: linux}
      imagePullSecrets: [{name: registry}]
      hostAliases: [{ip: 192.0.2.1, hostnames: [legacy.example]}]
      dnsConfig: {searches: [example], options: [{name: ndots, value: "2"}]}
      tolerations: [{key: dedicated, value: web, effect: NoSchedule}, {key: flaky, operator: Exists, effect: NoExecute, tolerationSeconds: 60}]
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {tier: rich}}}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 10, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 5
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchExpressions: [{key: tier, operator: In, values: [rich]}]}}
      securityContext:
        fsGroup: 2000
        supplementalGroups: [3000]
        seccompProfile: {type: RuntimeDefault}
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "80"}]
      initContainers:
        - {name: init, image: "hello:1", command: [/bin/echo, "<prepared> & ünïcode"]}
        - {name: sidecar, image: "hello:1", restartPolicy: Always, command: [/bin/sleep, "86400"]}
      containers:
        - name: web
          image: hello:1
          imagePullPolicy: IfNotPresent
          workingDir: /www
          terminationMessagePolicy: FallbackToLogsOnError
          ports: [{name: http, containerPort: 8080}, {containerPort: 5353, protocol: UDP}]
          resources:
            requests: {cpu: 0.01, memory: 8Mi}
            limits: {cpu: 500m, memory: 64M}
          env:
            - {name: VERSION, value: second}
            - {name: EMPTY, value: ""}
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
            - {name: COLOR, valueFrom: {configMapKeyRef: {name: settings, key: color}}}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: credentials, key: password}}}
          envFrom: [{prefix: APP_, configMapRef: {name: settings}}, {secretRef: {name: absent, optional: true}}]
          volumeMounts:
            - {name: scratch, mountPath: /scratch}
            - {name: memory, mountPath: /memory}
            - {name: settings, mountPath: /etc/color, subPath: color}
            - {name: credentials, mountPath: /credentials, readOnly: true}
            - {name: labels, mountPath: /labels}
            - {name: projected, mountPath: /projected}
            - {name: shared, mountPath: /shared}
          startupProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, failureThreshold: 120}
          readinessProbe: {httpGet: {port: http, httpHeaders: [{name: X-Probe, value: readiness}]}, timeoutSeconds: 20}
          livenessProbe: {exec: {command: [/bin/echo]}, timeoutSeconds: 20}
          lifecycle:
            postStart: {exec: {command: [/bin/echo, started]}}
            preStop: {sleep: {seconds: 1}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {add: [NET_BIND_SERVICE], drop: [NET_RAW]}}
        - name: worker
          image: hello:1
          command: [/bin/sleep]
          args: ["86400"]
          stdin: true
          securityContext: {runAsUser: 1000, runAsNonRoot: true, readOnlyRootFilesystem: true}
          livenessProbe: {grpc: {port: 9090}, initialDelaySeconds: 3600}
      volumes:
        - {name: scratch, emptyDir: {}}
        - {name: memory, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: host, hostPath: {path: /usr/share, type: Directory}}
        - {name: settings, configMap: {name: settings}}
        - {name: credentials, secret: {secretName: credentials, items: [{key: password, path: password, mode: 256}]}}
        - {name: labels, downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}
        - {name: shared, persistentVolumeClaim: {claimName: shared}}
        - name: projected
          projected:
            sources:
              - configMap: {name: settings}
              - secret: {name: credentials}
              - downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}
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
      terminationGracePeriodSeconds: 1
      priorityClassName: important
      nodeSelector: {kubernetes.io/os: linux}
      imagePullSecrets: [{name: registry}]
      hostAliases: [{ip: 192.0.2.1, hostnames: [legacy.example]}]
      dnsConfig: {searches: [example], options: [{name: ndots, value: "2"}]}
      tolerations: [{key: dedicated, value: web, effect: NoSchedule}, {key: flaky, operator: Exists, effect: NoExecute, tolerationSeconds: 60}]
      topologySpreadConstraints:
        - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {tier: rich}}}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]
          preferredDuringSchedulingIgnoredDuringExecution:
            - {weight: 10, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 5
              podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchExpressions: [{key: tier, operator: In, values: [rich]}]}}
      securityContext:
        fsGroup: 2000
        supplementalGroups: [3000]
        seccompProfile: {type: RuntimeDefault}
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "80"}]
      initContainers:
        - {name: init, image: "hello:1", command: [/bin/echo, "<prepared> & ünïcode"]}
        - {name: sidecar, image: "hello:1", restartPolicy: Always, command: [/bin/sleep, "86400"]}
      containers:
        - name: web
          image: hello:1
          imagePullPolicy: IfNotPresent
          workingDir: /www
          terminationMessagePolicy: FallbackToLogsOnError
          ports: [{name: http, containerPort: 8080}, {containerPort: 5353, protocol: UDP}]
          resources:
            requests: {cpu: 0.01, memory: 8Mi}
            limits: {cpu: 500m, memory: 64M}
          env:
            - {name: VERSION, value: second}
            - {name: EMPTY, value: ""}
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
            - {name: COLOR, valueFrom: {configMapKeyRef: {name: settings, key: color}}}
            - {name: PASSWORD, valueFrom: {secretKeyRef: {name: credentials, key: password}}}
          envFrom: [{prefix: APP_, configMapRef: {name: settings}}, {secretRef: {name: absent, optional: true}}]
          volumeMounts:
            - {name: scratch, mountPath: /scratch}
            - {name: memory, mountPath: /memory}
            - {name: settings, mountPath: /etc/color, subPath: color}
            - {name: credentials, mountPath: /credentials, readOnly: true}
            - {name: labels, mountPath: /labels}
            - {name: projected, mountPath: /projected}
            - {name: shared, mountPath: /shared}
          startupProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, failureThreshold: 120}
          readinessProbe: {httpGet: {port: http, httpHeaders: [{name: X-Probe, value: readiness}]}, timeoutSeconds: 20}
          livenessProbe: {exec: {command: [/bin/echo]}, timeoutSeconds: 20}
          lifecycle:
            postStart: {exec: {command: [/bin/echo, started]}}
            preStop: {sleep: {seconds: 1}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {add: [NET_BIND_SERVICE], drop: [NET_RAW]}}
        - name: worker
          image: hello:1
          command: [/bin/sleep]
          args: ["86400"]
          stdin: true
          securityContext: {runAsUser: 1000, runAsNonRoot: true, readOnlyRootFilesystem: true}
          livenessProbe: {grpc: {port: 9090}, initialDelaySeconds: 3600}
      volumes:
        - {name: scratch, emptyDir: {}}
        - {name: memory, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
        - {name: host, hostPath: {path: /usr/share, type: Directory}}
        - {name: settings, configMap: {name: settings}}
        - {name: credentials, secret: {secretName: credentials, items: [{key: password, path: password, mode: 256}]}}
        - {name: labels, downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}
        - {name: shared, persistentVolumeClaim: {claimName: shared}}
        - name: projected
          projected:
            sources:
              - configMap: {name: settings}
              - secret: {name: credentials}
              - downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}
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
          terminationGracePeriodSeconds: 1
          priorityClassName: important
          nodeSelector: {kubernetes.io/os: linux}
          imagePullSecrets: [{name: registry}]
          hostAliases: [{ip: 192.0.2.1, hostnames: [legacy.example]}]
          dnsConfig: {searches: [example], options: [{name: ndots, value: "2"}]}
          tolerations: [{key: dedicated, value: web, effect: NoSchedule}, {key: flaky, operator: Exists, effect: NoExecute, tolerationSeconds: 60}]
          topologySpreadConstraints:
            - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {tier: rich}}}
          affinity:
            nodeAffinity:
              requiredDuringSchedulingIgnoredDuringExecution:
                nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]
              preferredDuringSchedulingIgnoredDuringExecution:
                - {weight: 10, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}
            podAntiAffinity:
              preferredDuringSchedulingIgnoredDuringExecution:
                - weight: 5
                  podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchExpressions: [{key: tier, operator: In, values: [rich]}]}}
          securityContext:
            fsGroup: 2000
            supplementalGroups: [3000]
            seccompProfile: {type: RuntimeDefault}
            sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "80"}]
          initContainers:
            - {name: init, image: "hello:1", command: [/bin/echo, "<prepared> & ünïcode"]}
            - {name: sidecar, image: "hello:1", restartPolicy: Always, command: [/bin/sleep, "86400"]}
          containers:
            - name: web
              image: hello:1
              imagePullPolicy: IfNotPresent
              workingDir: /www
              terminationMessagePolicy: FallbackToLogsOnError
              ports: [{name: http, containerPort: 8080}, {containerPort: 5353, protocol: UDP}]
              resources:
                requests: {cpu: 0.01, memory: 8Mi}
                limits: {cpu: 500m, memory: 64M}
              env:
                - {name: VERSION, value: second}
                - {name: EMPTY, value: ""}
                - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
                - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
                - {name: COLOR, valueFrom: {configMapKeyRef: {name: settings, key: color}}}
                - {name: PASSWORD, valueFrom: {secretKeyRef: {name: credentials, key: password}}}
              envFrom: [{prefix: APP_, configMapRef: {name: settings}}, {secretRef: {name: absent, optional: true}}]
              volumeMounts:
                - {name: scratch, mountPath: /scratch}
                - {name: memory, mountPath: /memory}
                - {name: settings, mountPath: /etc/color, subPath: color}
                - {name: credentials, mountPath: /credentials, readOnly: true}
                - {name: labels, mountPath: /labels}
                - {name: projected, mountPath: /projected}
                - {name: shared, mountPath: /shared}
              startupProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, failureThreshold: 120}
              readinessProbe: {httpGet: {port: http, httpHeaders: [{name: X-Probe, value: readiness}]}, timeoutSeconds: 20}
              livenessProbe: {exec: {command: [/bin/echo]}, timeoutSeconds: 20}
              lifecycle:
                postStart: {exec: {command: [/bin/echo, started]}}
                preStop: {sleep: {seconds: 1}}
              securityContext: {allowPrivilegeEscalation: false, capabilities: {add: [NET_BIND_SERVICE], drop: [NET_RAW]}}
            - name: worker
              image: hello:1
              command: [/bin/sleep]
              args: ["86400"]
              stdin: true
              securityContext: {runAsUser: 1000, runAsNonRoot: true, readOnlyRootFilesystem: true}
              livenessProbe: {grpc: {port: 9090}, initialDelaySeconds: 3600}
          volumes:
            - {name: scratch, emptyDir: {}}
            - {name: memory, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
            - {name: host, hostPath: {path: /usr/share, type: Directory}}
            - {name: settings, configMap: {name: settings}}
            - {name: credentials, secret: {secretName: credentials, items: [{key: password, path: password, mode: 256}]}}
            - {name: labels, downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}
            - {name: shared, persistentVolumeClaim: {claimName: shared}}
            - name: projected
              projected:
                sources:
                  - configMap: {name: settings}
                  - secret: {name: credentials}
                  - downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}
---
apiVersion: v1
kind: Pod
metadata: {name: pod-rich}
spec:
  terminationGracePeriodSeconds: 1
  priorityClassName: important
  nodeSelector: {kubernetes.io/os: linux}
  imagePullSecrets: [{name: registry}]
  hostAliases: [{ip: 192.0.2.1, hostnames: [legacy.example]}]
  dnsConfig: {searches: [example], options: [{name: ndots, value: "2"}]}
  tolerations: [{key: dedicated, value: web, effect: NoSchedule}, {key: flaky, operator: Exists, effect: NoExecute, tolerationSeconds: 60}]
  topologySpreadConstraints:
    - {maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: ScheduleAnyway, labelSelector: {matchLabels: {tier: rich}}}
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]
      preferredDuringSchedulingIgnoredDuringExecution:
        - {weight: 10, preference: {matchExpressions: [{key: disk, operator: In, values: [ssd]}]}}
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 5
          podAffinityTerm: {topologyKey: kubernetes.io/hostname, labelSelector: {matchExpressions: [{key: tier, operator: In, values: [rich]}]}}
  securityContext:
    fsGroup: 2000
    supplementalGroups: [3000]
    seccompProfile: {type: RuntimeDefault}
    sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "80"}]
  initContainers:
    - {name: init, image: "hello:1", command: [/bin/echo, "<prepared> & ünïcode"]}
    - {name: sidecar, image: "hello:1", restartPolicy: Always, command: [/bin/sleep, "86400"]}
  containers:
    - name: web
      image: hello:1
      imagePullPolicy: IfNotPresent
      workingDir: /www
      terminationMessagePolicy: FallbackToLogsOnError
      ports: [{name: http, containerPort: 8080}, {containerPort: 5353, protocol: UDP}]
      resources:
        requests: {cpu: 0.01, memory: 8Mi}
        limits: {cpu: 500m, memory: 64M}
      env:
        - {name: VERSION, value: second}
        - {name: EMPTY, value: ""}
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: MEMORY, valueFrom: {resourceFieldRef: {resource: limits.memory, divisor: 1Mi}}}
        - {name: COLOR, valueFrom: {configMapKeyRef: {name: settings, key: color}}}
        - {name: PASSWORD, valueFrom: {secretKeyRef: {name: credentials, key: password}}}
      envFrom: [{prefix: APP_, configMapRef: {name: settings}}, {secretRef: {name: absent, optional: true}}]
      volumeMounts:
        - {name: scratch, mountPath: /scratch}
        - {name: memory, mountPath: /memory}
        - {name: settings, mountPath: /etc/color, subPath: color}
        - {name: credentials, mountPath: /credentials, readOnly: true}
        - {name: labels, mountPath: /labels}
        - {name: projected, mountPath: /projected}
        - {name: shared, mountPath: /shared}
      startupProbe: {tcpSocket: {port: 8080}, periodSeconds: 1, failureThreshold: 120}
      readinessProbe: {httpGet: {port: http, httpHeaders: [{name: X-Probe, value: readiness}]}, timeoutSeconds: 20}
      livenessProbe: {exec: {command: [/bin/echo]}, timeoutSeconds: 20}
      lifecycle:
        postStart: {exec: {command: [/bin/echo, started]}}
        preStop: {sleep: {seconds: 1}}
      securityContext: {allowPrivilegeEscalation: false, capabilities: {add: [NET_BIND_SERVICE], drop: [NET_RAW]}}
    - name: worker
      image: hello:1
      command: [/bin/sleep]
      args: ["86400"]
      stdin: true
      securityContext: {runAsUser: 1000, runAsNonRoot: true, readOnlyRootFilesystem: true}
      livenessProbe: {grpc: {port: 9090}, initialDelaySeconds: 3600}
  volumes:
    - {name: scratch, emptyDir: {}}
    - {name: memory, emptyDir: {medium: Memory, sizeLimit: 1Mi}}
    - {name: host, hostPath: {path: /usr/share, type: Directory}}
    - {name: settings, configMap: {name: settings}}
    - {name: credentials, secret: {secretName: credentials, items: [{key: password, path: password, mode: 256}]}}
    - {name: labels, downwardAPI: {items: [{path: labels, fieldRef: {fieldPath: metadata.labels}}]}}
    - {name: shared, persistentVolumeClaim: {claimName: shared}}
    - name: projected
      projected:
        sources:
          - configMap: {name: settings}
          - secret: {name: credentials}
          - downwardAPI: {items: [{path: name, fieldRef: {fieldPath: metadata.name}}]}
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
    caBundle: LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCk1JSUJyVENDQVZPZ0F3SUJBZ0lVVkJZQ2hGVjZmWjRwbFJod2VGZU1EbmRoUDNJd0NnWUlLb1pJemowRUF3SXcKSFRFYk1Ca0dBMVVFQXd3U2RHaHliM2RoZDJGNUxYUmxjM1F0YTJWNU1CNFhEVEkzTURFd05URTVNVFkxTUZvWApEVEkzTURJd05ERTVNVFkxTUZvd0hURWJNQmtHQTFVRUF3d1NkR2h5YjNkaGQyRjVMWFJsYzNRdGEyVjVNRmt3CkV3WUhLb1pJemowQ0FRWUlLb1pJemowREFRY0RRZ0FFeks2TGhucXFGbVdGdllhZDh5YlRXajExU294RFJTVWMKQkhhVTQ2MHN3aXlOSVpmUFhCT1BlYmFQOTlBekhUcjdYTU9UdXEwN0dZekFlMnlKYitRZi9hTnhNRzh3SFFZRApWUjBPQkJZRUZKNzM4OWNKeWpKZ1VJZXhwWmJQamxKd29hV0VNQjhHQTFVZEl3UVlNQmFBRko3Mzg5Y0p5akpnClVJZXhwWmJQamxKd29hV0VNQThHQTFVZEV3RUIvd1FGTUFNQkFmOHdIQVlEVlIwUkJCVXdFNElMZDJWaUxtVjQKWVcxd2JHV0hCSDhBQUFFd0NnWUlLb1pJemowRUF3SURTQUF3UlFJaEFNb2RaWE1nWXIzcnk3NHZ5V042dkRoYQpYNmYzam40cFZ4Z3JEcm11VWtyQkFpQmM4TEJCdy9ONGY1SUd0WHRoNnNmRW9NZ08yTjRJVHBpaW96R1VWeHpDCkpnPT0KLS0tLS1FTkQgQ0VSVElGSUNBVEUtLS0tLQo=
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
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: plain}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: storage}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: storage}}
  template:
    metadata: {labels: {app: storage}}
    spec:
      terminationGracePeriodSeconds: 1
      serviceAccountName: default
      automountServiceAccountToken: false
      enableServiceLinks: true
      hostNetwork: false
      os: {name: linux}
      securityContext: {fsGroup: 2000, fsGroupChangePolicy: Always, supplementalGroupsPolicy: Strict}
      containers:
        - name: web
          image: hello:1
          resizePolicy: [{resourceName: memory, restartPolicy: RestartContainer}]
          volumeMounts:
            - {name: data, mountPath: /data, mountPropagation: None}
            - {name: scratch, mountPath: /scratch}
            - {name: token, mountPath: /token}
      volumes:
        - {name: data, persistentVolumeClaim: {claimName: plain}}
        - {name: token, projected: {sources: [{serviceAccountToken: {path: token, audience: vault}}]}}
        - name: scratch
          ephemeral:
            volumeClaimTemplate: {spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Mi}}}}
