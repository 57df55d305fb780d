#!/usr/bin/env bash
# Stops the test cluster and deletes it, except for the images and the results
# of build.sh. Does nothing if no cluster is up.
# CLUSTER_HOME  folder with the results of build.sh (~/.cache/ensemble/cluster)
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
. "$here/network.sh"
. "$here/nodes.sh"

[[ -e $run ]] || exit 0
stop KILL kube-scheduler kube-controller-manager kube-proxy coredns local-provisioner
if [[ -e $run/has-nodes ]]; then
  each_node node_remove
  awk -v dir="$run/" 'index($2, dir) == 1 { print $2 }' /proc/self/mounts | sort -r |
    while read -r path; do umount "$path" || umount --lazy "$path"; done
  sysctl -qp "$run/etc/sysctl" 2>/dev/null || true
fi
stop KILL kube-apiserver etcd
[[ ! -e $run/has-nodes ]] || network_delete
# If something were still mounted, rm would delete the mounted files as well.
! grep -qF " $run/" /proc/self/mounts || die "something is still mounted below $run"
rm -rf "$run" "$kubeconfig"
