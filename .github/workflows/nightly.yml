# Searches for failures every night, with a new seed, and opens or updates an issue for each stage that fails.
name: Nightly search
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  # The seed is drawn here, so that it is known even if a stage's runner is lost.
  seed:
    runs-on: ubuntu-24.04
    outputs:
      seed: ${{ steps.draw.outputs.seed }}
    steps:
      - id: draw
        run: echo "seed=$((RANDOM * 32768 + RANDOM))" >>"$GITHUB_OUTPUT"
  search:
    needs: seed
    uses: ./.github/workflows/ci.yml
    with:
      mode: --full
      seed: ${{ needs.seed.outputs.seed }}
  # Only this job may write issues, and it runs no dependency. A job that reaches its time limit counts as cancelled.
  report:
    needs: [seed, search]
    if: ${{ !cancelled() && needs.seed.result == 'success' && needs.search.result != 'success' }}
    runs-on: ubuntu-24.04
    permissions:
      actions: read
      contents: read
      issues: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          SEED: ${{ needs.seed.outputs.seed }}
        run: .ci/report-failures "$GITHUB_RUN_ID" "$SEED"
