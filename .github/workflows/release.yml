# A tag vVERSION builds the release, installs from its folder, pushes the image, and drafts the
# release on GitHub. See docs/internals/releasing.md.
name: Release
on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency: release

jobs:
  ci:
    uses: ./.github/workflows/debian.yml
    with:
      commands: .ci/run
      minutes: 90

  slices:
    uses: ./.github/workflows/nightly.yml
    with:
      slices: release extended

  build:
    uses: ./.github/workflows/debian.yml
    with:
      commands: |
        tag=v$(node -p 'require("./package.json").version')
        [[ $GITHUB_REF_NAME == "$tag" ]] || { echo "Expected the tag $tag" >&2; exit 1; }
        .ci/packages --nightly
        npm ci --no-audit --no-fund
        npm run release -- /tmp/release --image "ghcr.io/${GITHUB_REPOSITORY,,}" \
          --download-url "$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/releases/download/$tag"
        ENSEMBLE_RELEASE=/tmp/release npm run test:cluster -- cluster/release
      minutes: 90
      keep: /tmp/release

  # The only job that may write. It runs no code of the project or its dependencies.
  publish:
    needs: [ci, slices, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
      id-token: write
      attestations: write
    env:
      GH_TOKEN: ${{ github.token }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: kept
          path: release
      - run: sha256sum --check SHA256SUMS
        working-directory: release
      - uses: actions/attest-build-provenance@v3
        with:
          subject-checksums: release/SHA256SUMS
      - name: Push the image
        run: |
          version=${GITHUB_REF_NAME#v}
          skopeo login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          for tag in "$version" "$version-root"; do
            name=docker://ghcr.io/${GITHUB_REPOSITORY,,}:$tag
            skopeo copy --preserve-digests "oci-archive:release/ensemble-image-$tag.tar" "$name-amd64"
            skopeo copy --preserve-digests "oci-archive:release/ensemble-image-$tag-arm64.tar" "$name-arm64"
            buildah manifest create "list-$tag" "$name-amd64" "$name-arm64"
            buildah manifest push --format v2s2 "list-$tag" "$name"
          done
      - name: Draft the release
        run: |
          changes=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/docs/changelog.md
          gh release create "$GITHUB_REF_NAME" release/* --draft --verify-tag \
            --title "Ensemble ${GITHUB_REF_NAME#v}" --notes "Upgrade steps and changes: $changes"
