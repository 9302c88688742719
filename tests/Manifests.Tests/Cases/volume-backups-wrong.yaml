apiVersion: storage.orchestrator/v1
kind: BackupLocation
metadata: {name: both}
spec:
  directory: ../backups
  s3: {endpoint: "https://key:secret@s3.example.com", bucket: a/b, prefix: ../other}
---
apiVersion: storage.orchestrator/v1
kind: VolumeBackupSchedule
metadata: {name: nightly}
spec:
  schedule: every night
  keep: {daily: 0}
  hooks: {container: db}
  maxPauseSeconds: 0
---
apiVersion: storage.orchestrator/v1
kind: VolumeRestore
metadata: {name: restore}
spec: {claimName: data, sourceClaimName: other/data, snapshot: --help}
---
apiVersion: storage.orchestrator/v1
kind: VolumeMove
metadata: {name: move}
spec: {claim: data}
