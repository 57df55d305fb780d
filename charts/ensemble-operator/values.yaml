# Each value is described in values.schema.json, which also refuses unknown ones.

image:
  # Also the image of the members, unless an Ensemble names another.
  repository: ensemble
  # The chart's appVersion unless set.
  tag: ""
  pullPolicy: IfNotPresent
  # For the operator's pods only. Members need a Secret in their own namespace: name it in
  # spec.image.pullSecrets of their Ensemble.
  pullSecrets: []

# One leads, the others stand by.
replicas: 2

# Namespaces to cover; all unless set. Each release needs its own. The operator then has rights only
# there, except to read and change Ensembles everywhere, which it needs when a namespace is deleted.
watchNamespaces: []

crds:
  # Install and upgrade the definition. Only one release of a cluster can own it.
  install: true
  # Keep it, and so every Ensemble, when the chart is uninstalled. Until then it cannot be deleted.
  keep: true

rbac:
  # Create the operator's roles, and extend view, edit and admin to Ensembles.
  create: true
  # Also grant rights for ServiceMonitors and PrometheusRules.
  monitoring: true
  # Also grant rights for EndpointSlices, which spec.service.podAliases needs.
  podAliases: true
  # With watchNamespaces: also let it read Nodes, to see zones and to replace members on lost nodes.
  nodes: false
  # With watchNamespaces: also let it change PersistentVolumes, to keep the volume of a member that
  # it replaces until the new one has all data.
  volumes: false

serviceAccount:
  create: true
  # The release's name unless set.
  name: ""
  annotations: {}

logLevel: info

# 100 Ensembles take about 105 MB and 6 % of a core.
resources:
  requests: { cpu: 50m, memory: 128Mi }
  limits: { memory: 256Mi }

# User and group of the operator's process. With null the platform chooses them, as on OpenShift.
runAsUser: 1000
runAsGroup: 1000

podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""

podDisruptionBudget:
  enabled: true

metrics:
  # A Service for the operator's own metrics.
  service: true
  # A ServiceMonitor for it.
  serviceMonitor: false
  # A PrometheusRule with the alerts EnsembleOperatorFails and EnsembleMajorityInOnePlace.
  rules: false
  # Labels by which Prometheus selects these two.
  labels: {}

# The web console for all Ensembles of this release. Each user has their own rights in it.
console:
  enabled: false
  # Refuse every change, whatever the user's rights are.
  readOnly: false
  # Addresses under which your own Ingress or proxy offers it, such as https://ensemble.example.org.
  publicUrls: []
  # Groups that may reach it with 'kubectl ensemble console'. That gives no right inside it.
  groups: ["system:authenticated"]
  networkPolicy:
    enabled: true
    # Peers that may connect to its port; all unless set. Include the addresses of the API server.
    from: []
  resources:
    requests: { cpu: 50m, memory: 192Mi }
    limits: { memory: 1Gi }
