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
      - uses: actions/checkout@11d5960a326750d5838078e36cf38b85af677262 # v4.4.0
      - uses: actions/setup-node@49933ea5288caeca8642d1e84afbd3f7d6820020 # v4.4.0
        with:
          node-version: ${{ matrix.node }}
      - run: npm ci
      - run: node bin/ordinal.js doctor
      - run: >-
          npx vitest run test/e2e/lifecycle/other-systems.test.ts src/cluster/storage/crash.test.ts
          src/cluster/host/process/ src/cluster/host/container/ src/core/shell/shell.test.ts
