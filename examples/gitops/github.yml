# Lints each pull request of a GitOps repository. Save it as .github/workflows/ordinal.yml.
name: ordinal
on: pull_request
permissions:
  contents: read
  pull-requests: write
jobs:
  lint:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: OWNER/ordinal@main # the repository from which you install Ordinal
        with: { command: lint }
