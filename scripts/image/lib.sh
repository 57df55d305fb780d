# shellcheck shell=bash
# Builds images without Docker and without a registry, for a release and for the test cluster.
# The script that sources this file sets image_store, the folder for buildah's images.

base_image=localhost/base-node:dev
image_recipe=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

buildah() {
  command buildah --root "${image_store:?}" --runroot "$image_store/run" \
    --storage-driver overlay "$@"
}

# Builds in a chroot, because that also works where a build may not create namespaces.
# Only Docker's format keeps a HEALTHCHECK.
build_image() { buildah build --isolation chroot --pull-never --format docker "$@"; }

# build_on_base DIR NAME [OPTION...]: builds a Dockerfile that has the argument BASE_IMAGE
build_on_base() { build_image --build-arg "BASE_IMAGE=$base_image" -t "localhost/$2" "${@:3}" "$1"; }

# make_root FOLDER [OPTION OF mmdebstrap...]: writes Debian's files to FOLDER/rootfs.tar
make_root() {
  # Without the hook for /usr, Debian would install all of Perl to merge it.
  # shellcheck disable=SC2016 # mmdebstrap sets $1
  mmdebstrap --quiet --variant=minbase --include=ca-certificates,libstdc++6 \
    --dpkgopt='path-exclude=/usr/share/doc/*' --dpkgopt='path-include=/usr/share/doc/*/copyright' \
    --dpkgopt='path-exclude=/usr/share/locale/*' --dpkgopt='path-exclude=/usr/share/man/*' \
    --dpkgopt='path-exclude=/usr/share/info/*' \
    --hook-dir=/usr/share/mmdebstrap/hooks/merged-usr \
    --customize-hook='truncate --size 0 "$1/etc/hostname" "$1/etc/resolv.conf"' \
    "${@:2}" bookworm "$1/rootfs.tar"
}

# make_base_image FOLDER: makes $base_image from Debian's packages, with its files in FOLDER
make_base_image() {
  make_root "$1"
  cp "$(node -p process.execPath)" "$1/node"
  cp -r "$(dirname "$(readlink -f "$(command -v npm)")")/.." "$1/npm"
  cp /etc/ssl/certs/ca-certificates.crt "$1"
  build_image -t "$base_image" -f "$image_recipe/base-node/Dockerfile" "$1"
}
