# Continuously archives the Ensemble 'three' to a volume. See docs/kubernetes/backup.md.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: backups
spec:
  accessModes: [ReadWriteOnce]
  resources:
    requests: { storage: 20Gi }
---
apiVersion: ensemble.dev/v1
kind: EnsembleBackupStore
metadata:
  name: backups
spec:
  volume: { claimName: backups }
---
apiVersion: ensemble.dev/v1
kind: EnsembleBackupSchedule
metadata:
  name: three
spec:
  ensemble: three
  store: backups
  # Cron schedule for the restore test and the base backup.
  schedule: "30 2 * * *"
  timeZone: Europe/Berlin
  retention: { all: 7d, daily: 30, monthly: 12 }
