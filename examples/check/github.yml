# Checks a chart in a GitHub Actions job. Save it as .github/workflows/check.yml. The project needs
# ordinalset in its devDependencies, and a PostgreSQL chart in chart/.
on: [pull_request]
permissions:
  contents: read
jobs:
  check:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/checkout@v7
        with: { ref: '${{ github.base_ref }}', path: previous }
      - uses: actions/setup-node@v7
        with: { node-version: 22, cache: npm }
      - run: npm ci
      # Without root, node-loss and disk-full are skipped.
      - run: >
          sudo env "PATH=$PATH" npx ordinalset check --chart ./chart --previous ./previous/chart
          --workload postgres --junit check.xml --html check.html
      - if: always()
        uses: actions/upload-artifact@v7
        with: { name: check, path: 'check.*' }
