apiVersion: v2
name: ensemble
description: A ZooKeeper-compatible coordination service, run by the chart ensemble-operator
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.30.0-0"
keywords: [zookeeper, coordination]
