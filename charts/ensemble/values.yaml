# The name of the Ensemble; the release's name unless set.
name: ""
labels: {}
annotations: {}

# The spec, with all fields of `kubectl explain ensemble.spec`. Uninstalling the chart deletes the
# Ensemble and keeps its volumes, unless spec.storage.retention.whenDeleted is Delete.
spec:
  replicas: 3
  # Disaster recovery: start from the latest data of this namespace and name, if there is any.
  # Set it with backupStore, as values-production.yaml does, or a new cluster starts empty.
  # bootstrap:
  #   restore: { store: NAME, allowEmpty: true }

# Continuous backup. The store and the schedule get the name of the Ensemble.
# For example: { s3: { bucket: example-backups, credentialsSecretName: s3-login } }
# On GKE: { gcs: { bucket: example-backups }, serviceAccountName: backups }
# On AKS: { azure: { account: example, container: backups }, serviceAccountName: backups }
backupStore: {}
# For example: { retention: { all: 7d, daily: 30 } }
# To use an existing store instead of backupStore, add store: NAME.
backupSchedule: {}

# EnsembleTenants for the grants in spec.tenancy.tenants, unless the teams create their own.
# For example: [{ namespace: shop, name: orders, passwordGeneration: 1 }]
tenantClaims: []
