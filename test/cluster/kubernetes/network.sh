# shellcheck shell=bash disable=SC2154
# The network between this machine, the control plane and the nodes.

network_create() {
  [[ ! -e /run/netns/$netns ]] ||
    die "the network namespace $netns exists: a cluster with another CLUSTER_HOME is up, or was not stopped"
  touch "$run/has-nodes"
  # Loads these modules if they are not built into the kernel
  modprobe --all --quiet br_netfilter overlay || true
  ip netns add "$netns"
  ip link add "$link" type veth peer name eth0 netns "$netns"
  ip addr add "$host_ip/$link_bits" dev "$link" ${CLUSTER_IPV6:+nodad}
  ip link set "$link" up
  ip -n "$netns" addr add "$control_ip/$link_bits" dev eth0 ${CLUSTER_IPV6:+nodad}
  ip -n "$netns" link set eth0 up
  ip -n "$netns" link set lo up
  # A route that leads nowhere. kube-proxy redirects packets to services, but
  # without a route they would not get that far.
  ip -n "$netns" route add "$service_cidr" dev eth0
  # Lets programs on this machine reach pods and services
  ip route add "$cluster_cidr" via "$control_ip"
  in_net sysctl -qw net.ipv4.ip_forward=1 ${CLUSTER_IPV6:+net.ipv6.conf.all.forwarding=1}
  each_node network_add_node
}

network_add_node() {
  ip netns add "$netns"
  ip -n "$control_netns" link add "$node" type veth peer name eth0 netns "$netns"
  ip -n "$control_netns" addr add "$gateway/$link_bits" dev "$node" ${CLUSTER_IPV6:+nodad}
  ip -n "$control_netns" link set "$node" up
  ip -n "$netns" addr add "$node_ip/$link_bits" dev eth0 ${CLUSTER_IPV6:+nodad}
  ip -n "$netns" link set eth0 up
  ip -n "$netns" link set lo up
  ip -n "$netns" route add "$cluster_cidr" via "$gateway"
  ip -n "$control_netns" route add "$node_pods" via "$node_ip"
  # Also filters packets between two pods of the node. Policies and services need that.
  in_net sysctl -qw net.ipv4.ip_forward=1 net.bridge.bridge-nf-call-iptables=1
  [[ -z ${CLUSTER_IPV6-} ]] || in_net sysctl -qw net.ipv6.conf.all.forwarding=1 net.bridge.bridge-nf-call-ip6tables=1
}

# Drops all packets from and to a node in silence, as a broken switch does
network_cut() {
  netns=$control_netns in_net nft -f - <<END
table inet cut-$node {
  chain from { type filter hook prerouting priority -400; iifname "$node" drop; }
  chain towards { type filter hook postrouting priority -400; oifname "$node" drop; }
}
END
}

# Adds the table first, so that it does not matter whether the node was cut off
network_join() {
  netns=$control_netns in_net nft "add table inet cut-$node; delete table inet cut-$node"
}

network_delete() {
  local name
  ip link del "$link" 2>/dev/null || true
  for name in "$netns" "${nodes[@]/#/$netns-}"; do ip netns del "$name" 2>/dev/null || true; done
}
