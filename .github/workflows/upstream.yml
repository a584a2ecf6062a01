name: ArangoDB's tests

on:
  schedule:
    - cron: "47 3 * * 1"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  upstream:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - uses: Swatinem/rust-cache@v2
      - run: git clone --depth 1 --branch v3.12.7 https://github.com/arangodb/arangodb ../arangodb
      - run: git clone --depth 1 https://github.com/arangodb/cluster-maintenance ../cluster-maintenance
      - run: cargo xtask upstream ../arangodb --maintenance ../cluster-maintenance
      - uses: actions/upload-artifact@v4
        if: ${{ failure() }}
        with:
          name: logs
          path: target/upstream/logs
