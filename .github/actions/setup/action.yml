name: Set up
description: Adds Go, Node.js and micromamba to the Rust container. The tasks install the other tools themselves.
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v5
      with:
        go-version: "1.26"
        cache: false
    - uses: actions/setup-node@v4
      with:
        node-version: 20
    - uses: mamba-org/setup-micromamba@v2
    # The checkout belongs to another user than the container's.
    - run: git config --global --add safe.directory '*'
      shell: bash
