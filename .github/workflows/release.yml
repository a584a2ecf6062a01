# A tag makes a release. A run by hand builds the same files, and publishes nothing. See docs/CONTRIBUTING.md.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

defaults:
  run:
    # with `pipefail`
    shell: bash

jobs:
  version:
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    outputs:
      version: ${{ steps.version.outputs.version }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust

      - id: version
        name: Read the version and its section of the changelog
        run: |
          version=$(cargo metadata --format-version 1 --no-deps | jq -r '[.packages[].version] | unique | join(" ")')
          if [[ $version == *" "* ]]; then
            echo "::error::the crates have different versions: $version"
            exit 1
          fi

          awk -v version="$version" '/^## / { is_inside = $2 == version; next } is_inside' docs/CHANGELOG.md > notes.md
          if ! grep -q . notes.md; then
            echo "::error::docs/CHANGELOG.md has no section for $version"
            exit 1
          fi

          # a release has no folder for relative links
          docs="$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/v$version/docs"
          sed -Ei "s|\]\(([a-zA-Z_/]+\.md)|]($docs/\1|g" notes.md
          echo "version=$version" >> "$GITHUB_OUTPUT"

      - name: Check the tag
        if: github.event_name == 'push'
        env:
          VERSION: ${{ steps.version.outputs.version }}
        run: |
          if [[ $GITHUB_REF_NAME != "v$VERSION" ]]; then
            echo "::error::the tag is $GITHUB_REF_NAME, but the version is $VERSION"
            exit 1
          fi
          if grep -iF "## $VERSION (unreleased)" docs/CHANGELOG.md; then
            echo "::error::docs/CHANGELOG.md has no date for $VERSION"
            exit 1
          fi

      - uses: actions/upload-artifact@v6
        with:
          name: notes
          path: notes.md

  packages:
    needs: version
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-latest]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust

      - name: Install the tools that build and test the packages
        if: runner.os == 'Linux'
        run: |
          sudo apt-get update
          sudo apt-get install --yes binutils bubblewrap build-essential pkg-config python3-venv
          # bubblewrap needs user namespaces
          sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0

      - run: cargo xtask package

      - name: Test the image
        if: runner.os == 'Linux'
        run: |
          tar -xzf target/packages/agencysh-[0-9]*-linux.tar.gz -C target
          docker build --file xtask/package/Dockerfile --tag agencysh target/agencysh-*-linux
          docker run --rm agencysh eval 'assert(fs::is_dir(fs::temp_dir())); agency::current().set("x", 1)'

      - uses: actions/upload-artifact@v6
        with:
          name: packages-${{ matrix.runner }}
          # without SHA256SUMS: the release has one for the files of all systems
          path: target/packages/agencysh*
          if-no-files-found: error

  extension:
    needs: version
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      - run: cargo xtask vscode
      - uses: actions/upload-artifact@v6
        with:
          name: packages-extension
          path: target/packages/*.vsix
          if-no-files-found: error

  ci:
    needs: version
    uses: ./.github/workflows/ci.yml

  github:
    if: github.event_name == 'push'
    needs: [version, packages, extension, ci]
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
          pattern: packages-*
          merge-multiple: true
          path: packages

      - name: Write the checksums
        working-directory: packages
        run: sha256sum agencysh* > SHA256SUMS

      - name: Create the release
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}
          VERSION: ${{ needs.version.outputs.version }}
        run: gh release create "v$VERSION" packages/* --verify-tag --title "agencysh $VERSION" --notes-file notes.md

  image:
    needs: [version, github]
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
          pattern: packages-ubuntu-*
          merge-multiple: true

      - name: Push the image for both architectures
        env:
          TOKEN: ${{ github.token }}
          VERSION: ${{ needs.version.outputs.version }}
        run: |
          # names of images are in lower case
          image=ghcr.io/${GITHUB_REPOSITORY,,}
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$TOKEN"

          for architecture in x86_64 aarch64; do
            files=agencysh-$VERSION-$architecture-linux
            tar -xzf "$files.tar.gz"
            docker build --file xtask/package/Dockerfile --platform "linux/$architecture" \
              --tag "$image:$VERSION-$architecture" --push "$files"
          done
          docker buildx imagetools create --tag "$image:$VERSION" --tag "$image:latest" \
            "$image:$VERSION-x86_64" "$image:$VERSION-aarch64"

  crates-io:
    if: vars.PUBLISH_TO_CRATES_IO == 'true'
    needs: github
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: crates-io
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/rust
      # not verified, so that no build script sees the token: the job `ci` has built these packages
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
          pattern: packages-*
          merge-multiple: true
      - run: mkdir dist && mv ./*.whl dist
      - uses: pypa/gh-action-pypi-publish@release/v1
