name: Real servers

on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  real:
    runs-on: ubuntu-24.04
    timeout-minutes: 150
    strategy:
      fail-fast: false
      matrix:
        version: ["3.11", "3.12"]
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - uses: Swatinem/rust-cache@v2
      # The tests send signals to the servers, so these run outside of the container. arangod is linked statically.
      - name: Unpack the official image
        env:
          IMAGE: arangodb:${{ matrix.version }}
        run: |
          mkdir "$RUNNER_TEMP/arangodb"
          docker export "$(docker create "$IMAGE")" | tar -x -C "$RUNNER_TEMP/arangodb" usr
      # The exchanges are left out: they belong to one version, and need a build with replication version 2.
      - run: >-
          cargo xtask real --arangod "$RUNNER_TEMP/arangodb/usr/sbin/arangod"
          tour scenarios stdlib work incidents fixes
      - uses: actions/upload-artifact@v4
        if: ${{ !cancelled() }}
        with:
          name: dumps-${{ matrix.version }}
          path: target/real
