# Applied with orch and with kubectl. The pod template has the fields that release 0.1 dropped.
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
