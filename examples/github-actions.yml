# Runs a cluster in a GitHub Actions job. Save it as .github/workflows/test.yml. The project needs
# ordinalset in its devDependencies, a Dockerfile, and manifests in deploy/ that use localhost:5001/app:ci.
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: { node-version: 22, cache: npm }
      - run: npm ci
      - name: Start the cluster
        run: |
          # Ubuntu blocks user namespaces for non-root users. Allow them: the runner is discarded after the job.
          sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0
          npx ordinalset up --detach --runtime sandbox --registry-port 5001 --http-port 8080
      - name: Deploy
        run: |
          docker build --tag localhost:5001/app:ci .
          docker push localhost:5001/app:ci
          kubectl apply -f deploy/
          kubectl wait --for=condition=Available deployment --all --timeout=120s
      - run: curl --fail --retry 5 http://app.localhost:8080/
      - if: failure()
        run: npx ordinalset why
