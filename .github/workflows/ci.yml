# Runs the stages of .ci/run side by side: the ordinary ones for each push, and all of them for release.yml and nightly.yml.
name: CI
on:
  push:
    branches: ['**']
  pull_request:
  workflow_call:
    inputs:
      mode: { description: The option --release or --full of .ci/run, type: string, required: true }
      seed: { description: The seed of a search, type: string, default: '' }
  workflow_dispatch:
    inputs:
      mode: { description: The option of .ci/run, type: choice, options: [--release, --full] }
permissions:
  contents: read
env:
  MODE_OPTION: ${{ inputs.mode }}
jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        run: echo "stages=$(.ci/run ${MODE_OPTION:+"$MODE_OPTION"} --list | jq -cR 'split(" ")')" >>"$GITHUB_OUTPUT"
  stage:
    needs: list
    name: ${{ matrix.stage }}
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.list.outputs.stages) }}
    runs-on: ubuntu-24.04
    # The most that GitHub allows. The limits of a stage's suites add up to less.
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          # The scenario controller-upgrade builds the previous version.
          fetch-depth: 0
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 20
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
      - name: Allow user namespaces, which the tests of rootless clusters need
        run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
      - name: Keep the servers that the stage installs from starting, because tests need their ports
        run: printf '#!/bin/sh\nexit 101\n' | sudo install -m 755 /dev/stdin /usr/sbin/policy-rc.d
      # Tests switch to other users, who cannot enter the runner's home. git wants root to own the copy.
      - name: Copy the checkout out of the home directory
        run: sudo cp -r . /opt/ordinal
      # With the variables of sudo, Ordinal would act for the runner's user, and write to that user's home.
      - name: Run the stage as root, as pods and loop devices need
        env:
          STAGE: ${{ matrix.stage }}
          SEED: ${{ inputs.seed }}
        run: sudo env -i PATH="$PATH" HOME=/root LANG=C.UTF-8 TEST_SEED="$SEED" /opt/ordinal/.ci/run ${MODE_OPTION:+"$MODE_OPTION"} "$STAGE"
