name: CI

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: true

jobs:
  gate:
    runs-on: ubuntu-latest
    # The tasks install packages of Debian 12.
    container: rust:1.95.0-bookworm
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - uses: ./.github/actions/setup
      - uses: actions/cache@v6
        with:
          path: |
            ~/.cache/seaworthy
            ~/.cache/go-build
            /usr/local/cargo/registry
          # A cache is never updated, so each commit saves its own, and starts from the newest.
          key: gate-1.95.0-${{ github.sha }}
          restore-keys: gate-1.95.0-
      - run: .ci/run
        env:
          # With incremental state, the cache would exceed the quota of a repository.
          CARGO_INCREMENTAL: 0

  systems:
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04-arm, macos-latest, windows-latest]
    runs-on: ${{ matrix.os }}
    timeout-minutes: 60
    env:
      RUSTUP_TOOLCHAIN: 1.95.0
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install 1.95.0 --profile minimal --no-self-update
      - run: cargo test --locked --no-fail-fast

  musl:
    runs-on: ubuntu-latest
    container: rust:1.95.0-alpine
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: apk add musl-dev
      - run: cargo test --locked --no-fail-fast
