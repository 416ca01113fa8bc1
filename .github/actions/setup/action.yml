name: Set up
description: Adds Go, Node.js and micromamba to the Rust container. The tasks install the other tools themselves.
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v7
      with:
        go-version: "1.26"
        cache: false
    - uses: actions/setup-node@v7
      with:
        node-version: 24
    - uses: mamba-org/setup-micromamba@v3
    # The checkout belongs to another user than the container's.
    - run: git config --global --add safe.directory '*'
      shell: bash
