#!/usr/bin/env bash
# Builds a folder's Dockerfile without any cache, so that it has Debian's newest fixes.
#   build-fresh.sh DIR WORK [OPTION OF buildah build...]
# Writes the stages "image" and "root" to WORK/STAGE-layout in the OCI format, and their
# descriptions by buildah to WORK/STAGE.json. All other files of the build are in WORK too.
set -euo pipefail
dir=$1 work=$2
image_store=$work/store
export TMPDIR=$work
. "$(dirname "${BASH_SOURCE[0]}")/lib.sh"

mkdir "$work/base"
make_base_image "$work/base"
# Without --layers, the last stage would be one layer.
for stage in image root; do
  build_on_base "$dir" $stage --layers --target $stage "${@:3}"
  buildah inspect --type image localhost/$stage >"$work/$stage.json"
  buildah push --quiet localhost/$stage "oci:$work/$stage-layout"
done
