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

# Namespaces to manage; all unless set. Releases must not overlap. The operator then has permissions
# only there, except to read and change Ensembles everywhere, which namespace deletion requires.
watchNamespaces: []

upgrades:
  # A new image reaches one Ensemble first, and then so many at a time. A failure halts the rest.
  # With 0, all get it at once.
  maxConcurrent: 3
  # How long a wave must serve with a new image before the next one starts. Rollbacks do not wait.
  soakSeconds: 0

crds:
  # Install and upgrade the CRDs. Only one release in a cluster can own them.
  install: true
  # Keep the CRDs, and so every Ensemble, on uninstall. Until then they cannot be deleted.
  keep: true

rbac:
  # Create the operator's roles, and extend view, edit and admin to Ensembles.
  create: true
  # Also grant permissions for ServiceMonitors and PrometheusRules.
  monitoring: true
  # Also grant permissions for EndpointSlices, which spec.service.podAliases needs.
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

# 125 Ensembles with TLS and 500 tenants take about 150 MiB, and 180 MiB at the peak.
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
  # A PrometheusRule with the operator's alerts, such as EnsembleStalled and EnsembleArchiveOrphaned.
  rules: false
  # Labels by which Prometheus selects these two.
  labels: {}

# The web console for all Ensembles of this release. Each user has their own permissions in it.
console:
  enabled: false
  # Reject every change, regardless of the user's permissions.
  readOnly: false
  # URLs at which your own Ingress or proxy exposes it, such as https://ensemble.example.org.
  publicUrls: []
  # Groups that may reach it with 'kubectl ensemble console'. That grants no permissions in it.
  groups: ["system:authenticated"]
  # Other namespaces whose console may reach the members, also if this one is disabled.
  otherNamespaces: []
  networkPolicy:
    enabled: true
    # Peers that may connect to its port; all unless set. Include the addresses of the API server.
    from: []
  resources:
    requests: { cpu: 50m, memory: 192Mi }
    limits: { memory: 1Gi }
