---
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
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: worker}}
---
{apiVersion: example.com/v1, kind: Widget, metadata: {name: first}, spec: {ratio: 0.5, tags: [a, ü], enabled: false}}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: operator}
spec: {holderIdentity: first, leaseDurationSeconds: 15}
---
apiVersion: v1
kind: ReplicationController
metadata: {name: legacy}
spec:
  template:
    metadata: {labels: {app: legacy}}
    spec:
      containers: [{name: web, image: "hello:1"}]
---
apiVersion: batch/v1
kind: Job
metadata: {name: job-account}
spec:
  template:
    spec:
      restartPolicy: Never
      serviceAccountName: worker
      enableServiceLinks: false
      containers: [{name: web, image: "hello:1", command: [/bin/echo, done]}]
