apiVersion: v2
name: ensemble-operator
description: The operator of Ensemble, a ZooKeeper-compatible coordination service
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.30.0-0"
keywords: [zookeeper, coordination, operator]
