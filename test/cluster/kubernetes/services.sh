# shellcheck shell=bash disable=SC2154
# What the control plane runs only in a cluster with nodes.

# proxy_start NAME NODE ADDRESS: starts a kube-proxy.
# conntrack is left alone, because its limit applies to the whole machine.
proxy_start() {
  cat >"$run/etc/$1.yaml" <<END
apiVersion: kubeproxy.config.k8s.io/v1alpha1
kind: KubeProxyConfiguration
mode: nftables
hostnameOverride: $2
bindAddress: "$3"
healthzBindAddress: 127.0.0.1
clusterCIDR: "$pod_cidr"
clientConnection: {kubeconfig: $run/etc/kube-proxy.kubeconfig}
conntrack: {maxPerCore: 0}
END
  start "$1" "$bin/kube-proxy" --config="$run/etc/$1.yaml"
}

services_start() {
  local name
  for name in kube-scheduler kube-proxy; do client "$name" "/CN=system:$name"; done
  for name in coredns local-provisioner network-policies; do client "$name" "/CN=test-cluster:$name"; done
  kubectl apply -f "$here/services.yaml" >/dev/null

  # Saves the values that the kubelets will change, for down.sh to restore
  sysctl vm.overcommit_memory vm.panic_on_oom kernel.panic kernel.panic_on_oops \
    kernel.keys.root_maxkeys kernel.keys.root_maxbytes >"$run/etc/sysctl" 2>/dev/null || true

  echo "nameserver $control_ip" >"$run/etc/resolv.conf"
  cat >"$run/etc/Corefile" <<END
$domain in-addr.arpa {
  bind $control_ip
  errors
  kubernetes {
    kubeconfig $run/etc/coredns.kubeconfig
  }
  loadbalance
}
. {
  bind $control_ip
  template ANY ANY {
    rcode NXDOMAIN
  }
}
END
  start coredns "$bin/coredns" -conf "$run/etc/Corefile"
  start kube-scheduler "$bin/kube-scheduler" --kubeconfig="$run/etc/kube-scheduler.kubeconfig" \
    --bind-address=127.0.0.1 --leader-elect=false
  mkdir -p "$run/volumes"
  start local-provisioner "$bin/local-provisioner" \
    --kubeconfig="$run/etc/local-provisioner.kubeconfig" --dir="$run/volumes"
  # Takes programs on this machine to services. It wants the name of a node.
  proxy_start kube-proxy "${nodes[0]}" "$control_ip"
}
