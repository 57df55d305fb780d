# Runs each slice of .ci/slices.sh as a job of its own.
name: Nightly
on:
  schedule:
    - cron: "17 1 * * *"
  workflow_dispatch:
  workflow_call:
    inputs:
      slices:
        description: Groups or patterns of slices, separated by spaces
        type: string
        required: true

permissions:
  contents: read

concurrency: nightly-${{ github.ref }}

jobs:
  table:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      slices: ${{ steps.read.outputs.slices }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: read
        shell: bash
        env:
          SLICES: ${{ inputs.slices || '*' }}
        run: |
          read -ra patterns <<<"$SLICES"
          slices=$(.ci/nightly --names "${patterns[@]}" | jq --raw-input --null-input --compact-output '[inputs]')
          echo "slices=$slices" >>"$GITHUB_OUTPUT"

  slice:
    needs: table
    strategy:
      fail-fast: false
      matrix:
        slice: ${{ fromJSON(needs.table.outputs.slices) }}
    uses: ./.github/workflows/debian.yml
    with:
      commands: .ci/nightly ${{ matrix.slice }}
      minutes: 60
