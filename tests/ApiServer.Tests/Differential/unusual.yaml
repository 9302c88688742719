# Objects that kube-apiserver accepts. OrchInput adds the apiVersion, the name and a pod's first container.
{kind: Pod, spec: {volumes: [{name: implicit}, {name: b, emptyDir: null}, {name: c, hostPath: {path: /tmp, type: ""}}]}}
---
{kind: Pod, spec: {volumes: [{name: a, emptyDir: {medium: HugePages-2Mi, sizeLimit: "0"}}]}}
---
{kind: Pod, spec: {volumes: [{name: a, projected: {}}, {name: b, downwardAPI: {}}, {name: c, projected: {sources: [{}]}}]}}
---
{kind: Pod, spec: {volumes: [{name: a, configMap: {name: a, items: [{key: a, path: x}, {key: b, path: x}, {key: "a b", path: ./y}]}}]}}
---
{kind: Pod, spec: {volumes: [{name: a, secret: {secretName: Upper_Case, defaultMode: 0}}]}}
---
{kind: Pod, spec: {volumes: [{name: a, persistentVolumeClaim: {claimName: Upper}}]}}
---
{kind: Pod, spec: {imagePullSecrets: [{}, {name: ""}, null, {name: a}, {name: a}]}}
---
{kind: Pod, spec: {tolerations: [{operator: Exists}, {key: a}, {key: a, value: ""}, {key: a, effect: NoExecute, tolerationSeconds: -1}]}}
---
{kind: Pod, spec: {affinity: {nodeAffinity: {}, podAffinity: {}, podAntiAffinity: {}}, securityContext: {}, dnsConfig: {}}}
---
{kind: Pod, spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{}]}, preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {}}, {weight: 1}]}}}}
---
{kind: Pod, spec: {affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: a}, {topologyKey: b, labelSelector: {}, namespaceSelector: {}}]}}}}
---
{kind: Pod, spec: {topologySpreadConstraints: [{maxSkew: 1, topologyKey: a, whenUnsatisfiable: ScheduleAnyway}, {maxSkew: 1, topologyKey: a, whenUnsatisfiable: DoNotSchedule}]}}
---
{kind: Pod, spec: {terminationGracePeriodSeconds: -1}}
---
{kind: Pod, spec: {nodeSelector: {a: ""}, serviceAccount: default}}
---
{kind: Pod, spec: {hostAliases: [{ip: 192.0.2.1}, {ip: "::1", hostnames: []}]}}
---
{kind: Pod, spec: {dnsConfig: {options: [{name: single-request}, {name: ndots, value: "1"}], searches: [example.com., _a.example, .]}}}
---
{kind: Pod, spec: {hostNetwork: true, containers: [{ports: [{containerPort: 80}]}]}}
---
{kind: Pod, spec: {containers: [{command: ["", null], args: [""], workingDir: relative, lifecycle: {}, resources: {}, securityContext: {capabilities: {}}}]}}
---
{kind: Pod, spec: {containers: [{env: [{name: a}, {name: a, value: again}, {name: 1a.b-c}, {name: "a b:c"}, {name: d, value: "", valueFrom: {fieldRef: {fieldPath: metadata.name}}}]}]}}
---
{kind: Pod, spec: {containers: [{env: [{name: a, valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: "0"}}}, {name: b, valueFrom: {resourceFieldRef: {resource: requests.ephemeral-storage}}}, {name: c, valueFrom: {fieldRef: {fieldPath: status.hostIPs}}}, {name: d, valueFrom: {fieldRef: {fieldPath: spec.host}}}]}]}}
---
{kind: Pod, spec: {containers: [{envFrom: [{prefix: "1-", configMapRef: {name: a}}, {secretRef: {name: a, optional: false}}]}]}}
---
{kind: Pod, spec: {containers: [{ports: [{containerPort: 80}, {containerPort: 80}, {containerPort: 80, protocol: SCTP}, {containerPort: 81, hostIP: 127.0.0.1}]}]}}
---
{kind: Pod, spec: {containers: [{ports: [{name: a, containerPort: 80}]}, {name: d, image: web, ports: [{name: a, containerPort: 80}]}]}}
---
{kind: Pod, spec: {containers: [{resources: {limits: {cpu: 0, memory: 0}, requests: {cpu: null}}}]}}
---
{kind: Pod, spec: {containers: [{resources: {limits: {cpu: 0.0001, memory: 100m, ephemeral-storage: 1e3, example.com/a: 1000m}, requests: {cpu: " 1u "}}}]}}
---
{kind: Pod, spec: {containers: [{resources: {limits: {memory: 1.5Gi, hugepages-2Mi: 2Mi, kubernetes.io/a: 0.5}}}]}}
---
{kind: Pod, spec: {containers: [{livenessProbe: {httpGet: {port: undeclared, path: no-slash, httpHeaders: [{name: a, value: ""}]}}, readinessProbe: {tcpSocket: {port: 80, host: a}}, startupProbe: {grpc: {port: 80, service: ""}}}]}}
---
{kind: Pod, spec: {containers: [{lifecycle: {preStop: {sleep: {seconds: 0}}, postStart: {tcpSocket: {port: 80}}}}]}}
---
{kind: Pod, spec: {containers: [{securityContext: {capabilities: {add: [CAP_NET_ADMIN, net_raw, NO_SUCH], drop: [all]}}}]}}
---
{kind: Pod, spec: {containers: [{securityContext: {runAsUser: 0, runAsNonRoot: true}}]}}
---
{kind: Pod, spec: {containers: [{image: "Not A Reference"}]}}
---
{kind: Pod, spec: {volumes: [{name: a}], containers: [{volumeMounts: [{name: a, mountPath: relative}, {name: a, mountPath: /a/../b/}, {name: a, mountPath: /c, subPath: .}, {name: a, mountPath: /d, subPath: a..b/}, {name: a, mountPath: /}]}]}}
---
{kind: Pod, spec: {securityContext: {sysctls: [{name: net/ipv4/ip_forward, value: "1"}, {name: vm.max_map_count, value: ""}], supplementalGroups: [0, 0]}}}
---
{kind: Service, spec: {ports: [{port: 80, targetPort: ""}], selector: {}}}
---
{kind: Service, spec: {type: ExternalName, externalName: example.com.}}
---
{kind: Service, spec: {externalName: ignored.example, ports: [{port: 80}]}}
---
{kind: Service, spec: {clusterIP: None, ports: [{name: a-rather-long-port-name, port: 80, protocol: SCTP}, {name: "1", port: 80}]}}
---
{kind: Service, spec: {type: LoadBalancer, loadBalancerSourceRanges: [" 192.0.2.0/24 "], ports: [{port: 80}]}}
---
{kind: Service, spec: {ports: [{port: 80}], sessionAffinity: None, sessionAffinityConfig: {clientIP: {timeoutSeconds: 0}}}}
---
{kind: Service, spec: {ports: [{port: 80}], sessionAffinity: ClientIP, sessionAffinityConfig: {}}}
---
{kind: Service, spec: {ports: [{port: 80}], externalIPs: [192.0.2.1], externalTrafficPolicy: Local}}
---
{kind: Ingress, spec: {rules: [{host: a.example}, {}]}}
---
{kind: Ingress, spec: {rules: [{host: "", http: {paths: [{pathType: ImplementationSpecific, backend: {service: {name: a, port: {number: 80}}}}]}}]}}
---
{kind: Ingress, spec: {tls: [{}, {hosts: [a.example]}, {secretName: a}], rules: [{http: {paths: [{path: "", pathType: ImplementationSpecific, backend: {service: {name: a, port: {number: 80}}}}]}}]}}
---
{kind: Ingress, spec: {defaultBackend: {resource: {apiGroup: example.com, kind: Bucket, name: a}}}}
---
{kind: Deployment, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, strategy: {}}}
---
{kind: Deployment, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, strategy: {type: Recreate, rollingUpdate: null}}}
---
{kind: Deployment, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, strategy: {rollingUpdate: {}}}}
---
{kind: Deployment, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, strategy: {rollingUpdate: {maxSurge: 200%, maxUnavailable: 0%}}}}
---
{kind: Deployment, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, replicas: 0, revisionHistoryLimit: 0, progressDeadlineSeconds: 2147483647}}
---
{kind: Deployment, spec: {selector: {matchExpressions: [{key: a, operator: Exists}]}, template: {metadata: {name: Ignored, namespace: other, creationTimestamp: null, labels: {a: b}}, spec: {}}}, status: {}}
---
{kind: StatefulSet, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, updateStrategy: {}}}
---
{kind: StatefulSet, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, serviceName: "", updateStrategy: {type: RollingUpdate}, persistentVolumeClaimRetentionPolicy: {}}}
---
{kind: StatefulSet, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, updateStrategy: {rollingUpdate: {}}, ordinals: {}}}
---
{kind: StatefulSet, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, volumeClaimTemplates: [{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: a, namespace: other}, spec: {accessModes: [ReadWriteMany], storageClassName: "", resources: {requests: {storage: 1Gi}}}, status: {phase: Pending}}]}}
---
{kind: DaemonSet, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, updateStrategy: {type: OnDelete, rollingUpdate: {maxUnavailable: 1}}}}
---
{kind: DaemonSet, spec: {selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, spec: {}}, updateStrategy: {rollingUpdate: {maxSurge: 1, maxUnavailable: 0}}}}
---
{kind: Job, spec: {template: {spec: {restartPolicy: Never}}, parallelism: 0, completions: 0, backoffLimit: 0, activeDeadlineSeconds: 0, ttlSecondsAfterFinished: 0}}
---
{kind: Job, spec: {template: {spec: {restartPolicy: Never}}, completionMode: Indexed}}
---
{kind: Job, spec: {template: {spec: {restartPolicy: Never}}, manualSelector: false}}
---
{kind: CronJob, spec: {schedule: "@every 1h30m", jobTemplate: {metadata: {name: a}, spec: {template: {spec: {restartPolicy: Never}}}}}}
---
{kind: CronJob, spec: {schedule: "@midnight", jobTemplate: {metadata: {name: a}, spec: {template: {spec: {restartPolicy: Never}}}}, startingDeadlineSeconds: 0}}
---
{kind: CronJob, spec: {schedule: "? * ? jan-MAR sun", jobTemplate: {metadata: {name: a}, spec: {template: {spec: {restartPolicy: Never}}}}}}
---
{kind: CronJob, spec: {schedule: "5/10 */25 1,15 * 0-6/2", jobTemplate: {metadata: {name: a}, spec: {template: {spec: {restartPolicy: Never}}}}, timeZone: Etc/UTC}}
---
{kind: CronJob, spec: {schedule: "0 0 30 2 *", jobTemplate: {metadata: {name: a}, spec: {template: {spec: {restartPolicy: Never}}}}}}
---
{kind: CronJob, spec: {schedule: " 0  0 * * * ", jobTemplate: {metadata: {name: a}, spec: {template: {spec: {restartPolicy: Never}}}}}}
---
{kind: ConfigMap, metadata: {labels: {a: null}, annotations: {Example.com/B: null}}, data: {a: null, .b: "", c..d: x}, binaryData: {e: null}}
---
{kind: Secret, type: "", data: {a: null, b: "aGk=\n"}, stringData: {a: replaced}}
---
{kind: Secret, type: kubernetes.io/tls, data: {tls.crt: "", tls.key: ""}}
---
{kind: Secret, type: kubernetes.io/dockerconfigjson, stringData: {.dockerconfigjson: "{}"}}
---
{kind: Secret, type: kubernetes.io/basic-auth, stringData: {username: ""}}
---
{kind: Namespace, metadata: {namespace: ignored}, spec: {}, status: {}}
---
{kind: ClusterRole, metadata: {name: "system:a", namespace: ignored}, rules: null}
---
{kind: PriorityClass, description: no value}
---
{kind: PersistentVolumeClaim, spec: {accessModes: [ReadOnlyMany, ReadOnlyMany], volumeMode: Block, selector: {}, resources: {requests: {storage: 1}, limits: {storage: 1Gi}}}}
---
{kind: StorageClass, provisioner: example.com/a, volumeBindingMode: Immediate, parameters: {}}
---
{kind: PodDisruptionBudget, spec: {}}
---
{kind: PodDisruptionBudget, spec: {selector: {}, minAvailable: 0}}
---
{kind: PodDisruptionBudget, spec: {maxUnavailable: 100%}}
---
{kind: NetworkPolicy, spec: {}}
---
{kind: NetworkPolicy, spec: {podSelector: null, policyTypes: [], ingress: [{}, {from: [], ports: [{}, {protocol: SCTP}]}], egress: [{to: [{namespaceSelector: {}}]}]}}
---
{kind: NetworkPolicy, spec: {podSelector: {}, policyTypes: [Ingress, Ingress], egress: [{to: [{ipBlock: {cidr: 192.0.2.1/24}}]}]}}
---
{kind: LimitRange, spec: {}}
---
{kind: LimitRange, spec: {limits: [{type: Container}, {type: Pod, max: {example.com/a: 1}}]}}
---
{kind: ResourceQuota, spec: {}}
---
{kind: EndpointSlice, addressType: FQDN, endpoints: [{addresses: [a.example.com]}]}
---
{kind: EndpointSlice, addressType: IPv4, endpoints: null, ports: [{}]}
---
{kind: HorizontalPodAutoscaler, apiVersion: autoscaling/v2, spec: {scaleTargetRef: {apiVersion: example.com/v1, kind: Custom, name: a}, maxReplicas: 1, metrics: [], behavior: {scaleUp: {}, scaleDown: {selectPolicy: Disabled}}}}
---
{kind: CronJob, spec: {schedule: "@every 1500ms", jobTemplate: {metadata: {name: a}, spec: {template: {spec: {restartPolicy: Never}}}}}}
---
{kind: PersistentVolume, spec: {accessModes: [ReadWriteOnce], capacity: {storage: 1Gi}, hostPath: {path: /a}, persistentVolumeReclaimPolicy: Recycle}}
---
{kind: Pod, spec: {containers: [{terminationMessagePath: ../relative}]}}
---
{kind: HorizontalPodAutoscaler, apiVersion: autoscaling/v2, spec: {scaleTargetRef: {apiVersion: apps/v1, kind: DaemonSet, name: a}, maxReplicas: 1}}
---
{kind: ControllerRevision, revision: 1, data: {any: thing}}
---
{kind: Event, apiVersion: events.k8s.io/v1, eventTime: "2026-01-01T00:00:00.000000Z", reportingController: a, reportingInstance: a, action: a, reason: a, type: Normal, note: a, regarding: {kind: Pod, name: a, namespace: default}}
