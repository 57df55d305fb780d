# What every cluster with nodes has from the start: its storage class, and the
# rights of the programs that Kubernetes itself does not know.
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: local
  annotations: { storageclass.kubernetes.io/is-default-class: "true" }
provisioner: test-cluster/local
volumeBindingMode: WaitForFirstConsumer
reclaimPolicy: Delete
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: test-cluster:local-provisioner }
rules:
  - {
      apiGroups: [""],
      resources: [persistentvolumes],
      verbs: [get, list, watch, create, patch, update, delete],
    }
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update] }
  - { apiGroups: [""], resources: [nodes], verbs: [get] }
  - { apiGroups: [""], resources: [events], verbs: [create, patch, update] }
  - { apiGroups: [storage.k8s.io], resources: [storageclasses], verbs: [get, list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: test-cluster:local-provisioner }
roleRef:
  { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: test-cluster:local-provisioner }
subjects:
  [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: test-cluster:local-provisioner }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: test-cluster:coredns }
rules:
  - { apiGroups: [""], resources: [services, namespaces], verbs: [list, watch] }
  - { apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: test-cluster:coredns }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: test-cluster:coredns }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: test-cluster:coredns }]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: { name: test-cluster:network-policies }
rules:
  - { apiGroups: [""], resources: [pods, namespaces, nodes], verbs: [get, list, watch] }
  - { apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list, watch] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: { name: test-cluster:network-policies }
roleRef:
  { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: test-cluster:network-policies }
subjects: [{ apiGroup: rbac.authorization.k8s.io, kind: User, name: test-cluster:network-policies }]
