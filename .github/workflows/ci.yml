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
    container: rust:1-bookworm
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
          key: gate-${{ hashFiles('**/Cargo.lock') }}
          restore-keys: gate-
      - run: .ci/run
