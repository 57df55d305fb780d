# One member, for development. It is unavailable during a node outage or a drain.
apiVersion: ensemble.dev/v1
kind: Ensemble
metadata:
  name: single
spec:
  replicas: 1
  storage:
    size: 1Gi
    retention:
      whenDeleted: Delete
