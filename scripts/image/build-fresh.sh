#!/usr/bin/env bash
# Builds a folder's Dockerfile without any cache, so that it has Debian's newest fixes.
#   build-fresh.sh DIR WORK "ARCHITECTURE..." [OPTION OF buildah build...]
# Writes the stages "image" and "root" to WORK/STAGE-ARCHITECTURE in the OCI format, and their
# descriptions by buildah to WORK/STAGE-ARCHITECTURE.json. All other files of the build are in WORK too.
set -euo pipefail
dir=$1 work=$2 architectures=$3
image_store=$work/store
export TMPDIR=$work
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

mkdir "$work/base"
make_base_image "$work/base"
for arch in $architectures; do
  options=("${@:4}")
  if [[ $arch != "$(dpkg --print-architecture)" ]]; then
    make_root "$work/base" --architectures="$arch"
    build_image -t "localhost/system-$arch" --target system -f "$image_recipe/base-node/Dockerfile" "$work/base"
    options+=(--build-arg "SYSTEM_IMAGE=localhost/system-$arch" --build-arg "NODE_ARCH=${arch/amd64/x64}")
  fi
  # Without --layers, the last stage would be one layer.
  for stage in image root; do
    name=$stage-$arch
    build_on_base "$dir" "$name" --layers --target $stage "${options[@]}"
    buildah inspect --type image "localhost/$name" >"$work/$name.json"
    buildah push --quiet "localhost/$name" "oci:$work/$name"
  done
done
