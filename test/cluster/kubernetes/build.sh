#!/usr/bin/env bash
# Builds what the test cluster needs, on Debian 12 with Go and Node.js. What is
# there already is skipped, so it can be run every time.
#   build.sh                        everything (as root)
#   build.sh --control-plane-only   what up.sh needs for that (as any user)
# CLUSTER_HOME  where the results go (~/.cache/ensemble/cluster)
# CLUSTER_KUBERNETES  another minor version, such as 1.30; without nodes, also one to compile
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

case ${1-} in
  '') node=yes packages=(buildah containerd containernetworking-plugins iproute2 ipset iptables kmod mmdebstrap nftables openssl procps runc) ;;
  --control-plane-only) node='' packages=(openssl) ;;
  *) die "usage: build.sh [--control-plane-only]" ;;
esac
if ! dpkg-query -s "${packages[@]}" >/dev/null 2>&1; then
  apt-get update -qq
  DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends "${packages[@]}"
fi

# made NAME TEXT: is NAME made, and was it from the same TEXT? If not, says that it will be.
mkdir -p "$CLUSTER_HOME/made"
made() { [[ $(cat "$CLUSTER_HOME/made/$1" 2>/dev/null) == "$2" ]] || { echo "making $1" >&2; false; }; }

make_base() {
  version=$(cat "$image_recipe"/{lib.sh,base-node/Dockerfile} | sha256sum)-$(node --version)-$(sha256sum </etc/ssl/certs/ca-certificates.crt)
  ! made base-image "$version" || return 0
  work=$(mktemp -d "$CLUSTER_HOME/work.XXXXXX")
  trap 'rm -rf "$work"' EXIT
  make_base_image "$work"
  echo "$version" >"$CLUSTER_HOME/made/base-image"
}

# The base image takes one core, so it is made while the programs are downloaded.
if [[ $node ]]; then
  (make_base) &
  base_maker=$!
  trap wait EXIT
fi

cd "$here/go"
kubernetes=$(sed -n 's/^\tk8s.io\/kubernetes v//p' go.mod)
minor=${CLUSTER_KUBERNETES:-${kubernetes%.*}}

# download [PACKAGE]: the programs of Kubernetes, etcd and Helm as conda-forge has compiled them
download() {
  local packages=("$@" "kubernetes-client=${kubernetes%.*}" etcd kubernetes-helm=3)
  [[ ! $node ]] || packages+=("kubernetes-node=$minor")
  command -v micromamba >/dev/null && micromamba create --quiet --yes --channel conda-forge \
    --prefix "$CLUSTER_HOME/downloaded" "${packages[@]}" >&2
}

# compile WHAT...: one command, so that what the programs share is compiled once
compile() {
  local flags="-s -w" package
  for package in k8s.io/component-base/version k8s.io/client-go/pkg/version; do
    flags+=" -X $package.gitVersion=v$kubernetes -X $package.gitMajor=1 -X $package.gitMinor=${minor#1.} -X $package.gitTreeState=clean"
  done
  flags+=" -X helm.sh/helm/v3/internal/version.version=$(go list -m -f '{{.Version}}' helm.sh/helm/v3)"
  flags+=" -X helm.sh/helm/v3/pkg/chartutil.k8sVersionMajor=1 -X helm.sh/helm/v3/pkg/chartutil.k8sVersionMinor=${minor#1.}"
  # The compiler is faster if it collects its garbage less often.
  GOGC=400 CGO_ENABLED=0 go build -trimpath -o "$bin/" -ldflags "$flags" "$@"
}

# compile_other: the control plane of the newest release of $minor, in a module of its own
compile_other() (
  mkdir -p "$CLUSTER_HOME/module"
  cd "$CLUSTER_HOME/module"
  echo 'module other' >go.mod
  local release parts package flags="-s -w"
  release=$(go list -m -f '{{.Version}}' "k8s.io/kubernetes@v$minor")
  parts=$(go list -m -f '{{.GoMod}}' "k8s.io/kubernetes@$release")
  sed -n "s|^\t\(k8s.io/[^ ]*\) => ./staging.*|replace \1 => \1 v0.${release#v1.}|p" "$parts" >>go.mod
  echo "require k8s.io/kubernetes $release" >>go.mod
  for package in k8s.io/component-base/version k8s.io/client-go/pkg/version; do
    flags+=" -X $package.gitVersion=$release -X $package.gitMajor=1 -X $package.gitMinor=${minor#1.}"
  done
  rm -f "$bin"/kube-{apiserver,controller-manager}
  GOGC=400 CGO_ENABLED=0 go build -mod=mod -trimpath -gcflags='all=-N -l -dwarf=false' -ldflags "$flags" \
    -o "$bin/" k8s.io/kubernetes/cmd/kube-{apiserver,controller-manager}
)

version="$(find . ../build.sh -type f | sort | xargs cat | sha256sum) $minor ${node:+with a node}"
if ! made programs "$version"; then
  mkdir -p "$bin"
  programs=(etcd kube-apiserver kube-controller-manager kubectl)
  [[ ! $node ]] || programs+=(kube-scheduler kubelet kube-proxy)
  if download "kubernetes-server=$minor"; then
    for name in "${programs[@]}" helm; do ln -sf "../downloaded/bin/$name" "$bin/$name"; done
    # These programs have little to do, and compile much faster without optimisation.
    [[ ! $node ]] || compile -gcflags='all=-N -l -dwarf=false' ./cmd/{coredns,local-provisioner,moving-volumes,network-policies,pause}
  elif [[ -n ${CLUSTER_KUBERNETES-} && ! $node ]] && download; then
    for name in etcd kubectl helm; do ln -sf "../downloaded/bin/$name" "$bin/$name"; done
    compile_other
  elif [[ -n ${CLUSTER_KUBERNETES-} ]]; then
    die "Kubernetes $minor cannot be downloaded here"
  else
    compile ./cmd/... tool
    for name in "${programs[@]}"; do ln -sf kube "$bin/$name"; done
  fi
  echo "$version" >"$CLUSTER_HOME/made/programs"
fi
[[ $node ]] || exit 0

version=$(sha256sum "$bin/pause")
if ! made pause-image "$version"; then
  printf 'FROM scratch\nCOPY pause /\nENTRYPOINT ["/pause"]\n' | build_image -t "$pause_image" -f - "$bin"
  rm -f "$CLUSTER_HOME/pause.tar"
  buildah push --quiet "$pause_image" "docker-archive:$CLUSTER_HOME/pause.tar"
  echo "$version" >"$CLUSTER_HOME/made/pause-image"
fi
wait "$base_maker"
