name: CI

on:
  push:
    branches: [main]
  pull_request:
  schedule:
    - cron: "17 3 * * 3"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

env:
  # The weekly run draws other cases. Its seeds are far apart, because some tests try hundreds of consecutive ones.
  AGENCYSH_TEST_SEED: ${{ github.event_name == 'schedule' && format('{0}000', github.run_number) || '' }}

jobs:
  linux:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - uses: Swatinem/rust-cache@v2
      - uses: ./.github/actions/linux
      - run: .ci/run --require-tools
        env:
          # Development builds have no debug assertions, so the weekly run turns them on.
          CARGO_PROFILE_DEV_DEBUG_ASSERTIONS: ${{ github.event_name == 'schedule' }}

  macos:
    runs-on: macos-latest
    # The code has never been compiled on macOS. Remove this line once the job has passed.
    continue-on-error: true
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - uses: Swatinem/rust-cache@v2
      - run: cargo test --locked --no-fail-fast
      - run: cargo test --locked --test cli --test script -- --ignored howto_pages tutorials runbooks scenarios_on
      - run: cargo test --locked --tests -- --ignored exchanges port_cases scripts_page incidents_end examples
      - run: cargo test --locked -p agencysh -p agencysh-c --test programs --test tools

  stable:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - run: rustup toolchain install stable --profile minimal --no-self-update && rustup default stable
      - uses: Swatinem/rust-cache@v2
      - run: cargo test --locked
      - run: cargo build --manifest-path fuzz/Cargo.toml

  laws:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - run: AGENCYSH_TEST_LAWS=all cargo test --locked --test laws

  drivers:
    if: github.event_name == 'schedule'
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - run: cargo build --locked
      - run: cargo xtask compatibility target/debug/agencysh

  crates:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - run: cargo xtask crates

  dependencies:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          arguments: --workspace --locked
