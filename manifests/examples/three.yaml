# Three members, which tolerate 1 failure: the usual choice.
apiVersion: ensemble.dev/v1
kind: Ensemble
metadata:
  name: three
spec:
  replicas: 3
  storage:
    size: 10Gi
  resources:
    requests: { cpu: 250m, memory: 512Mi }
    limits: { memory: 1Gi }
  podTemplate:
    topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
