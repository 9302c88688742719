# Uses every nested type of a pod spec: a new default only changes the hash of a template that has its type.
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
    # Nothing serves gRPC here; the recording ends long before the first probe.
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
