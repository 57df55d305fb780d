# Migrates a running ZooKeeper ensemble, inside or outside the cluster. Members join it one by one.
# The Imported condition reports when the old servers can be stopped. See docs/kubernetes/import.md.
apiVersion: ensemble.dev/v1
kind: Ensemble
metadata:
  name: taken-over
spec:
  replicas: 3
  bootstrap:
    import:
      servers: # all of them
        - zookeeper-0.zookeeper-headless.old.svc.cluster.local:2181
        - zookeeper-1.zookeeper-headless.old.svc.cluster.local:2181
        - zookeeper-2.zookeeper-headless.old.svc.cluster.local:2181
      # username and password of a user who may reconfigure that ensemble
      authSecretName: old-zookeeper-admin
      # Set to true once clients use the members' addresses: the old servers then leave
      takeOver: false
