# shellcheck shell=bash disable=SC2154
# The life of a node. Call these functions with on_node or each_node.

# Prints the node's cgroup in each hierarchy
node_cgroups() {
  awk -v name="$cgroup" '$3 ~ /^cgroup2?$/ { print $2 "/" name }' /proc/self/mounts
}

# Writes the node's files
node_prepare() {
  local path
  cert "$node-server" "/CN=$node" "IP:$node_ip,DNS:$node"
  client "$node" "/O=system:nodes/CN=system:node:$node"

  node_cgroups | xargs mkdir -p
  # In version 1, a new cpuset has neither processors nor memory.
  for path in /sys/fs/cgroup/cpuset/cpuset.{cpus,mems}; do
    [[ ! -e $path ]] || cat "$path" >"${path%/*}/$cgroup/${path##*/}"
  done

  mkdir -p "$home/cni.d" "$store/$node"
  cat >"$home/cni.d/pods.conflist" <<END
{
  "cniVersion": "1.0.0",
  "name": "pods",
  "plugins": [{
    "type": "bridge", "bridge": "pods", "isGateway": true, "hairpinMode": true,
    "ipam": {
      "type": "host-local", "dataDir": "$home/cni",
      "ranges": [[{"subnet": "$node_pods"}]], "routes": [{"dst": "$any_cidr"}]
    }
  }]
}
END
  # restrict_oom_score_adj: containerd would otherwise lower the score of every
  # pod, which root without CAP_SYS_RESOURCE may not do.
  cat >"$home/containerd.toml" <<END
version = 2
root = "$store/$node"
state = "$home/containerd"
[grpc]
address = "$home/containerd.sock"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "$pause_image"
restrict_oom_score_adj = true
netns_mounts_under_state_dir = true
[plugins."io.containerd.grpc.v1.cri".cni]
bin_dir = "/usr/lib/cni"
conf_dir = "$home/cni.d"
END
  # The last two lines prevent eviction and deletion of images when something
  # else fills the disk.
  cat >"$home/kubelet.yaml" <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
address: "$node_ip"
authentication: {x509: {clientCAFile: $run/pki/ca.crt}}
tlsCertFile: $run/pki/$node-server.crt
tlsPrivateKeyFile: $run/pki/$node-server.key
containerRuntimeEndpoint: unix://$home/containerd.sock
cgroupDriver: cgroupfs
cgroupRoot: /$cgroup
failSwapOn: false
makeIPTablesUtilChains: false
nodeLeaseDurationSeconds: 12
clusterDomain: $domain
clusterDNS: ["$control_ip"]
resolvConf: $run/etc/resolv.conf
podLogsDir: $run/pod-logs/$node
volumePluginDir: $run/volume-plugins
evictionHard: {memory.available: 100Mi, nodefs.available: 1%, nodefs.inodesFree: 1%, imagefs.available: 1%}
imageGCHighThresholdPercent: 100
END
  node_start_containerd
  node_delete_containers # some may be left if containerd ended by itself
  ctr images import "$CLUSTER_HOME/pause.tar" >/dev/null
}

node_start_containerd() {
  alive "$node-containerd" || start "$node-containerd" containerd --config "$home/containerd.toml"
  wait_for "containerd of $node" ctr version
}

# Starts a kubelet while no other starts. All of them replace the same socket for
# device plugins, and one ends if two do so at once.
node_start_kubelet() (
  exec 8>"$run/kubelet.lock"
  flock 8
  start "$node-kubelet" "$bin/kubelet" --config="$home/kubelet.yaml" \
    --kubeconfig="$run/etc/$node.kubeconfig" --root-dir="$home/kubelet" --cert-dir="$run/pki" \
    --hostname-override="$node" --node-ip="$node_ip" \
    --node-labels="topology.kubernetes.io/zone=zone-$number" 8>&-
  wait_for "the kubelet of $node" node_has_socket device-plugins/kubelet.sock
)

node_has_socket() { nsenter "--net=/run/netns/$netns" -- grep -qF "$1" /proc/self/net/unix; }

# Starts the node's processes, unless it runs
node_start() {
  ! alive "$node-kubelet" || return 0
  node_start_containerd
  node_start_kubelet
  wait_for "$node" kubectl get node "$node"
  ! alive "$node-kube-proxy" || return 0
  proxy_start "$node-kube-proxy" "$node" "$node_ip"
  start "$node-network-policies" "$bin/network-policies" --node="$node" \
    --kubeconfig="$run/etc/network-policies.kubeconfig" --service-cidr="$service_cidr"
}

# Ends all processes of the node at once, as a power failure does
node_kill() {
  local path
  stop KILL "$node"-{kubelet,kube-proxy,network-policies,containerd}
  {
    pgrep -f -- "-address $home/containerd.sock" || true
    for path in $(node_cgroups); do
      find "$path" -name cgroup.procs -exec cat {} + 2>/dev/null || true
    done
  } | sort -u | xargs -r kill -KILL 2>/dev/null || true
}

# Deletes the pods' containers. The kubelet would restart them, so it must not run.
node_delete_containers() {
  local id
  for id in $(ctr tasks ls -q); do
    ctr tasks delete --force "$id" >/dev/null 2>&1 || true
  done
  for id in $(ctr containers ls -q); do
    ctr containers delete "$id" || true
  done
}

# Ends the node, and removes its containers and cgroups
node_remove() {
  local path
  stop KILL "$node-kubelet"
  if alive "$node-containerd"; then node_delete_containers; fi
  stop TERM "$node-containerd"
  node_kill
  for path in $(node_cgroups); do
    find "$path" -depth -type d -exec rmdir {} + 2>/dev/null || true
  done
}
