# What runs on macOS and Windows without Linux, on the systems themselves. All else is in .ci/run.
name: macOS and Windows
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    strategy:
      fail-fast: false
      matrix:
        system: [macos-latest, windows-latest]
        node: [20, 26]
    runs-on: ${{ matrix.system }}
    timeout-minutes: 30
    steps:
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: ${{ matrix.node }}
      - run: npm ci
      - run: node bin/ordinal.js doctor
      - run: >-
          npx vitest run test/e2e/lifecycle/other-systems.test.ts src/cluster/storage/crash.test.ts
          src/cluster/host/process/ src/cluster/host/container/ src/core/shell/shell.test.ts
