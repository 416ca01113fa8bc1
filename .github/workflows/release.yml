name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: 1.95.0

jobs:
  gate:
    uses: ./.github/workflows/ci.yml

  programs:
    strategy:
      fail-fast: false
      matrix:
        include:
          # A program for Linux may need the C library that it was built with. The container has glibc 2.35, which is
          # older than that of Debian 12, and of the runner.
          - os: ubuntu-24.04
            container: buildpack-deps:jammy
          - os: ubuntu-24.04-arm
            container: buildpack-deps:jammy
          - os: macos-latest
          - os: windows-latest
    runs-on: ${{ matrix.os }}
    container: ${{ matrix.container }}
    steps:
      - uses: actions/checkout@v7
      - name: Add rustup to the container
        if: matrix.container
        run: |
          curl --proto '=https' --tlsv1.2 --silent --show-error --fail --output "$RUNNER_TEMP/rustup.sh" https://sh.rustup.rs
          sh "$RUNNER_TEMP/rustup.sh" -y --no-modify-path --default-toolchain none
          echo "$HOME/.cargo/bin" >> "$GITHUB_PATH"
          # The checkout belongs to another user than the container's.
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      # The task tries seaworthy-go on a package.
      - uses: actions/setup-go@v7
        with:
          go-version: "1.26"
          cache: false
      # `--install` adds the target for the playground.
      - run: rustup toolchain install 1.95.0 --profile minimal --no-self-update
      - run: cargo xtask dist --install --size full --output dist
      - uses: actions/upload-artifact@v7
        with:
          name: ${{ matrix.os }}
          path: dist

  playground:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install 1.95.0 --profile minimal --no-self-update
      - run: cargo xtask playground --install
      - uses: actions/upload-artifact@v7
        with:
          name: playground
          path: playground.html

  draft:
    needs: [gate, programs, playground]
    runs-on: ubuntu-latest
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: The tag names the version of the programs
        run: ls seaworthy-"${GITHUB_REF_NAME#v}"-*.tar.gz
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "See CHANGELOG.md." ./*
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
