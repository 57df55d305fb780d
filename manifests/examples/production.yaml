# An ensemble with continuous backup and disaster recovery. Applied to a new cluster or namespace, it
# restores its newest archive; on the first day it starts empty. See docs/kubernetes/backup.md.
apiVersion: ensemble.dev/v1
kind: Ensemble
metadata:
  name: three
spec:
  replicas: 3
  resources:
    requests: { cpu: "1", memory: 2Gi }
    limits: { memory: 2Gi }
  bootstrap:
    restore: { store: backups, allowEmpty: true }
---
apiVersion: ensemble.dev/v1
kind: EnsembleBackupStore
metadata:
  name: backups
spec:
  s3:
    bucket: example-backups
    prefix: production
    region: eu-central-1
    credentialsSecretName: s3-login # create it first, with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
---
apiVersion: ensemble.dev/v1
kind: EnsembleBackupSchedule
metadata:
  name: three
spec:
  ensemble: three
  store: backups
  retention: { all: 7d, daily: 30, monthly: 12 }
