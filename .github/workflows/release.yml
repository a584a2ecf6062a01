# A tag makes a release for Linux on x86-64. A run by hand builds the same files, and publishes nothing.
#
# The release waits only for commands that also run in any checkout: `.ci/run` and `cargo xtask`. Other platforms, the
# image and the registries cannot hold it up. See docs/CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  notes:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - env:
          TAG: ${{ github.event_name == 'push' && github.ref_name || '' }}
          DOCS: ${{ github.server_url }}/${{ github.repository }}/blob/${{ github.ref_name }}/docs
        run: cargo xtask release-notes ${TAG:+--tag "$TAG"} --docs "$DOCS" > notes.md
      - uses: actions/upload-artifact@v6
        with:
          name: notes
          path: notes.md

  checks:
    needs: notes
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - uses: ./.github/actions/linux
      - run: .ci/run

  packages:
    needs: notes
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - uses: ./.github/actions/linux
      # The extension comes first, because the second command writes the checksums of all files.
      - run: cargo xtask vscode
      - run: cargo xtask package
      - uses: actions/upload-artifact@v6
        with:
          name: packages
          path: target/packages
          if-no-files-found: error

  # These packages have never been built. They stay with the run, for those who want to try them.
  untested-platforms:
    needs: notes
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04-arm, macos-latest]
    runs-on: ${{ matrix.runner }}
    continue-on-error: true
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - uses: ./.github/actions/linux
        if: runner.os == 'Linux'
      - run: cargo xtask package
      - uses: actions/upload-artifact@v6
        with:
          name: untested-${{ matrix.runner }}
          path: target/packages

  github:
    if: github.event_name == 'push'
    needs: [notes, checks, packages]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: notes
      - uses: actions/download-artifact@v7
        with:
          name: packages
          path: packages
      - name: Create the release
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
          TAG: ${{ github.ref_name }}
        run: gh release create "$TAG" packages/* --verify-tag --title "agencysh ${TAG#v}" --notes-file notes.md

  image:
    needs: [packages, github]
    # A run by hand skips the job `github`, but still tests the image.
    if: ${{ !cancelled() && !failure() }}
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          name: packages
          path: packages

      - name: Build and test the image
        run: |
          mkdir files
          tar -xzf packages/agencysh-[0-9]*-x86_64-linux.tar.gz --strip-components 1 -C files
          docker build --file xtask/package/Dockerfile --tag agencysh files
          docker run --rm agencysh eval 'assert(fs::is_dir(fs::temp_dir())); agency::set("x", 1)'

      - name: Push the image
        if: github.event_name == 'push'
        env:
          TOKEN: ${{ github.token }}
        run: |
          # names of images are in lower case
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"
          for tag in "${GITHUB_REF_NAME#v}" latest; do
            docker tag agencysh "$image:$tag"
            docker push "$image:$tag"
          done

  crates:
    if: vars.PUBLISH_TO_CRATES_IO == 'true'
    needs: notes
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - run: cargo xtask crates

  crates-io:
    needs: [github, crates]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: crates-io
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      # not verified, so that no build script sees the token: the job `crates` has built these packages
      - run: cargo publish --workspace --locked --no-verify
        env:
          CARGO_REGISTRY_TOKEN: ${{ secrets.CARGO_REGISTRY_TOKEN }}

  pypi:
    if: vars.PUBLISH_TO_PYPI == 'true'
    needs: github
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: pypi
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          name: packages
      - name: Select the wheel and the source package
        run: mkdir dist && mv ./*.whl "agencysh-${GITHUB_REF_NAME#v}.tar.gz" dist
      - uses: pypa/gh-action-pypi-publish@release/v1
