# shellcheck shell=bash disable=SC2034 # used by the scripts that source this
# Settings and functions that the scripts beside this file share.

CLUSTER_HOME=$(realpath -m "${CLUSTER_HOME:-${ENSEMBLE_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/ensemble}/cluster}")
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
bin=$CLUSTER_HOME/bin         # what build.sh built
store=$CLUSTER_HOME/stores    # the nodes' images, kept from one cluster to the next
run=$CLUSTER_HOME/run         # everything else of the running cluster
kubeconfig=$CLUSTER_HOME/kubeconfig
PATH=$bin:$PATH:/usr/sbin:/sbin

pause_image=localhost/pause:dev

# The control plane and each node have a network namespace. That of the control
# plane routes between them and this machine, and to nothing else.
# 198.18.0.0/15 is reserved for tests, so it does not collide with a real network.
nodes=(node-1 node-2 node-3)
netns=test-cluster
link=test-cluster0
cluster_cidr=198.18.0.0/15
host_ip=198.18.0.1
control_ip=198.18.0.2
pod_cidr=198.18.128.0/17
service_cidr=198.19.0.0/16
service_ip=198.19.0.1 # the API server's
link_bits=30 any_cidr=0.0.0.0/0
if [[ -n ${CLUSTER_IPV6-} ]]; then
  cluster_cidr=fd18::/16 host_ip=fd18::1 control_ip=fd18::2 pod_cidr=fd18:1::/32
  service_cidr=fd18:2::/112 service_ip=fd18:2::1 link_bits=126 any_cidr=::/0
fi
domain=${CLUSTER_DOMAIN:-cluster.local}

die() { echo "$*" >&2; exit 1; }

# alive NAME: succeeds if the process in this pid file still runs. Another
# process that got the same pid does not count: the command line of each of the
# cluster's processes names a file in $run.
alive() {
  local pid
  pid=$(cat "$run/pid/$1" 2>/dev/null) &&
    tr '\0' ' ' 2>/dev/null <"/proc/$pid/cmdline" | grep -qF "$run/"
}

# in_net COMMAND...: runs the command in the network $netns. Uses nsenter,
# because "ip netns exec" would hide the cgroups.
in_net() { nsenter "--net=/run/netns/$netns" -- "$@"; }

# start NAME COMMAND...: runs the command in the background, in the network
# $netns if that is not empty
start() {
  local name=$1
  shift
  setsid ${netns:+nsenter "--net=/run/netns/$netns" --} "$@" >>"$run/log/$name.log" 2>&1 </dev/null &
  echo $! >"$run/pid/$name"
}

# stop SIGNAL NAME...: ends these processes, by force after ten seconds
stop() {
  local signal=$1 name end=$((SECONDS + 10))
  shift
  for name in "$@"; do
    if alive "$name"; then kill "-$signal" "$(cat "$run/pid/$name")"; fi
  done
  for name in "$@"; do
    while alive "$name"; do
      ((SECONDS < end)) || kill -KILL "$(cat "$run/pid/$name")" || true
      sleep 0.1
    done
    rm -f "$run/pid/$name"
  done
}

# wait_for WHAT COMMAND...: waits until the command succeeds
wait_for() {
  local what=$1 end=$((SECONDS + 180)) file
  shift
  until "$@" >/dev/null 2>&1; do
    for file in "$run"/pid/*; do
      # A file is empty for a moment while another node starts.
      [[ ! -s $file ]] || kill -0 "$(cat "$file")" 2>/dev/null || {
        tail -n 20 "$run/log/${file##*/}.log" >&2
        die "${file##*/} ended: $run/log/${file##*/}.log says more"
      }
    done
    ((SECONDS < end)) || die "$what did not come up in time: see $run/log"
    sleep 0.2
  done
}

# on_node NODE COMMAND...: runs the command with the variables of this node
on_node() {
  local node=$1 number=${1#node-} control_netns=$netns
  local netns=$netns-$1 home=$run/$1 cgroup=test-cluster-$1
  local gateway=198.18.$number.1 node_ip=198.18.$number.2 node_pods=198.18.$((128 + number)).0/24
  [[ -z ${CLUSTER_IPV6-} ]] || gateway=fd18:0:$number::1 node_ip=fd18:0:$number::2 node_pods=fd18:1:$number::/64
  shift
  "$@"
}

# each_node COMMAND...: runs the command for all nodes at once, and fails if it fails for one
each_node() {
  local name pid pids=() code=0
  for name in "${nodes[@]}"; do
    on_node "$name" "$@" &
    pids+=($!)
  done
  for pid in "${pids[@]}"; do wait "$pid" || code=$?; done
  return "$code"
}

# ctr works on one node.
ctr() { command ctr --address "$home/containerd.sock" --namespace k8s.io "$@"; }

# Images are built as those of a release are, but with a cache.
image_store=$CLUSTER_HOME/buildah
. "$here/../../../scripts/image/lib.sh"
