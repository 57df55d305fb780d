# Five voters, which tolerate 2 failures, and two observers for reads. The transaction log, which
# determines write latency, has a dedicated volume.
apiVersion: ensemble.dev/v1
kind: Ensemble
metadata:
  name: five
spec:
  replicas: 5
  observers: 2
  storage:
    size: 50Gi
    logVolume:
      size: 10Gi
  config:
    autopurge.snapRetainCount: 5
    autopurge.purgeInterval: 1
  resources:
    requests: { cpu: "1", memory: 2Gi }
    limits: { memory: 4Gi }
  metrics:
    serviceMonitor:
      enabled: true
    rules:
      enabled: true
  deletionProtection: true
