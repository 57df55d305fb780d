# A coordination service of three members. Run it on this machine:
#
#   npm start                                  (in a clone of the repository)
#   ensemble up manifests/quickstart.yaml      (anywhere else)
#
# The same file describes the same ensemble to the operator on Kubernetes.
apiVersion: ensemble.dev/v1
kind: Ensemble
metadata:
  name: quickstart
spec:
  # Voting members. Three survive the loss of any one, five of any two; an even number survives
  # no more than the odd number below it.
  replicas: 3

  # Settings for every member, with the keys of a ZooKeeper configuration file (zoo.cfg). Ports,
  # directories and the server list are set by the operator.
  config:
    # The basic time unit, in ms. By default, session timeouts range from 2 to 20 ticks.
    tickTime: 2000
    # Connections from one client address; 0 is unlimited.
    maxClientCnxns: 60
