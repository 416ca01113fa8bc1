name: Nightly

on:
  schedule:
    - cron: "17 2 * * 1-6"
    # The full size, on Sundays.
    - cron: "17 2 * * 0"
  workflow_dispatch:
    inputs:
      size:
        description: How many runs the checks make
        type: choice
        options: [night, full]

permissions:
  contents: read

jobs:
  nightly:
    runs-on: ubuntu-latest
    container:
      image: rust:1.95.0-bookworm
      # Slurm runs in namespaces of its own.
      options: --privileged
    timeout-minutes: 360
    env:
      CARGO_INCREMENTAL: 0
      SIZE: ${{ inputs.size || (github.event.schedule == '17 2 * * 0' && 'full') || 'night' }}
    steps:
      - uses: actions/checkout@v7
        with:
          # Cargo cannot install from a shallow clone.
          fetch-depth: 0
      - uses: ./.github/actions/setup
      - run: cargo xtask nightly --install --online --size "$SIZE"
