#!/usr/bin/env bash
# Starts a fresh test cluster and writes a kubeconfig for it. Stops a cluster
# that is up already.
#   up.sh                        a cluster with three nodes (as root)
#   up.sh --control-plane-only   etcd, the API server and the controllers, on
#                                loopback: no pod ever runs (as any user)
# CLUSTER_HOME  folder with the results of build.sh (~/.cache/ensemble/cluster)
# CLUSTER_PORT  the API server's port (6443); the next three ports are used, too
# CLUSTER_DOMAIN  the DNS domain (cluster.local)
# CLUSTER_IPV6  if set, nodes, pods and services have only IPv6 addresses
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"
. "$here/network.sh"
. "$here/nodes.sh"
. "$here/services.sh"

case ${1-} in
  '') pods=yes api_ip=$control_ip ;;
  --control-plane-only) pods='' api_ip=127.0.0.1 netns="" ;;
  *) die "usage: up.sh [--control-plane-only]" ;;
esac
[[ -x $bin/kube-apiserver ]] || die "nothing in $bin: run build.sh first"
[[ ! $pods || $EUID == 0 ]] || die "only root can start nodes"
api_host=$api_ip
[[ $api_ip != *:* ]] || api_host="[$api_ip]"
port=${CLUSTER_PORT:-6443}
etcd=http://127.0.0.1:$((port + 1))
export KUBECONFIG=$kubeconfig

# Logs the pods' requests to the API server, so that a test can compare them with their rights
audit_policy() {
  cat <<END
apiVersion: audit.k8s.io/v1
kind: Policy
omitStages: [RequestReceived]
rules:
- {level: Metadata, userGroups: ["system:serviceaccounts"], verbs: [get, list, watch, create, update, patch, delete, deletecollection]}
- {level: None}
END
}

new_key=(-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes)

# cert NAME SUBJECT [ALTERNATIVE NAMES]: creates a key, and a certificate signed by the cluster's CA
cert() {
  openssl req "${new_key[@]}" -subj "$2" -keyout "$run/pki/$1.key" -out "$run/pki/$1.csr" 2>/dev/null
  openssl x509 -req -in "$run/pki/$1.csr" -CA "$run/pki/ca.crt" -CAkey "$run/pki/ca.key" \
    -set_serial "0x$(openssl rand -hex 8)" -days 365 -out "$run/pki/$1.crt" 2>/dev/null \
    -extfile <(echo 'extendedKeyUsage = serverAuth, clientAuth'; echo "${3:+subjectAltName = $3}")
}

# client NAME SUBJECT [FILE]: writes a kubeconfig for a client with such a certificate
client() {
  cert "$1" "$2"
  install -m 600 /dev/stdin "${3:-$run/etc/$1.kubeconfig}" <<END
apiVersion: v1
kind: Config
current-context: test-cluster
contexts: [{name: test-cluster, context: {cluster: test-cluster, user: $1}}]
clusters:
- name: test-cluster
  cluster:
    server: https://$api_host:$port
    certificate-authority-data: $(base64 -w0 "$run/pki/ca.crt")
users:
- name: $1
  user:
    client-certificate-data: $(base64 -w0 "$run/pki/$1.crt")
    client-key-data: $(base64 -w0 "$run/pki/$1.key")
END
}

"$here/down.sh"
mkdir -p "$run"/{log,pid}
mkdir -m 700 "$run"/{etc,etcd,pki}

openssl req -x509 "${new_key[@]}" -days 365 -subj /CN=test-cluster \
  -keyout "$run/pki/ca.key" -out "$run/pki/ca.crt" 2>/dev/null
openssl genrsa -out "$run/pki/service-account.key" 2048 2>/dev/null
cert apiserver /CN=kube-apiserver "IP:$api_ip,IP:$service_ip,DNS:localhost,DNS:kubernetes,DNS:kubernetes.default,DNS:kubernetes.default.svc,DNS:kubernetes.default.svc.$domain"
client admin /O=system:masters/CN=admin "$kubeconfig"
client kube-controller-manager /CN=system:kube-controller-manager

[[ ! $pods ]] || network_create

# Does not sync, because that is much faster, and a crash may lose this data.
start etcd "$bin/etcd" --data-dir="$run/etcd" --unsafe-no-fsync \
  --listen-client-urls="$etcd" --advertise-client-urls="$etcd" \
  --listen-peer-urls="http://127.0.0.1:$((port + 2))"

audit_policy >"$run/etc/audit.yaml"
apiserver=(
  --etcd-servers="$etcd"
  --bind-address="$api_ip" --secure-port="$port"
  --service-cluster-ip-range="$service_cidr"
  --authorization-mode="Node,RBAC"
  --enable-admission-plugins=NodeRestriction
  --allow-privileged
  --client-ca-file="$run/pki/ca.crt"
  --tls-cert-file="$run/pki/apiserver.crt" --tls-private-key-file="$run/pki/apiserver.key"
  --service-account-issuer=https://kubernetes.default.svc
  --service-account-key-file="$run/pki/service-account.key"
  --service-account-signing-key-file="$run/pki/service-account.key"
  --audit-policy-file="$run/etc/audit.yaml" --audit-log-path="$run/log/audit.json"
)
if [[ $pods ]]; then
  cert apiserver-kubelet-client /O=system:masters/CN=kube-apiserver-kubelet-client
  apiserver+=(
    --advertise-address="$api_ip"
    --kubelet-certificate-authority="$run/pki/ca.crt"
    --kubelet-client-certificate="$run/pki/apiserver-kubelet-client.crt"
    --kubelet-client-key="$run/pki/apiserver-kubelet-client.key"
    --kubelet-preferred-address-types=InternalIP
  )
else
  apiserver+=(--endpoint-reconciler-type=none) # the reconciler would refuse a loopback address
fi
start kube-apiserver "$bin/kube-apiserver" "${apiserver[@]}"
if [[ $pods ]]; then each_node node_prepare; fi
wait_for "the API server" kubectl get --raw /readyz

# A silent node is not ready after 20 s, not 50, so that tests wait less.
start kube-controller-manager "$bin/kube-controller-manager" \
  --kubeconfig="$run/etc/kube-controller-manager.kubeconfig" \
  --bind-address=127.0.0.1 --secure-port="$((port + 3))" --leader-elect=false \
  --node-monitor-grace-period=20s --node-monitor-period=2s \
  --flex-volume-plugin-dir="$run/volume-plugins" \
  --root-ca-file="$run/pki/ca.crt" \
  --cluster-signing-cert-file="$run/pki/ca.crt" --cluster-signing-key-file="$run/pki/ca.key" \
  --service-account-private-key-file="$run/pki/service-account.key" --use-service-account-credentials
if [[ $pods ]]; then
  services_start
  each_node node_start
fi
wait_for "the default service account" kubectl get serviceaccount default
[[ ! $pods ]] || wait_for "the nodes" kubectl wait --for=condition=Ready "${nodes[@]/#/node/}" --timeout=1s

echo "The cluster is up: export KUBECONFIG=$kubeconfig"
