#!/usr/bin/env bash
# Builds a folder's Dockerfile, and imports the image into all nodes of the running cluster.
#   image.sh DIR NAME [OPTION OF buildah build...]
# NAME is the image's name in pods, such as "operator:dev". Its tag must not be
# "latest", because the kubelet would try to pull that.
# There is no registry to pull a base image from. Instead, the build argument
# BASE_IMAGE names an image that build.sh made. A Dockerfile that begins with
#   ARG BASE_IMAGE=node:24-bookworm-slim
#   FROM ${BASE_IMAGE}
# builds here as well as elsewhere.
# CLUSTER_HOME  folder with the results of build.sh (~/.cache/ensemble/cluster)
set -euo pipefail
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

(($# >= 2)) || die "usage: image.sh DIR NAME [OPTION OF buildah build...]"
dir=$1 name=$2
shift 2
alive node-1-containerd || die "the cluster is not up: run up.sh first"

work=$(mktemp -d "$CLUSTER_HOME/work.XXXXXX")
trap 'rm -rf "$work"' EXIT
build_on_base "$dir" "$name" --layers "$@"

# A node lists an image by its name and by its id. Both have one digest if it has this build.
has_image() {
  ctr images ls | awk -v name="docker.io/library/$1" -v id="$id" '{ digest[$1] = $3 }
    END { exit !(digest[id] != "" && digest[id] == digest[name]) }'
}
id=$(buildah images --quiet --no-trunc "localhost/$name")
! each_node has_image "$name" || exit 0
buildah push --quiet "localhost/$name" "docker-archive:$work/image.tar:$name"
"$here/load.sh" "$work/image.tar"
