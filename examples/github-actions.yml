# A cluster in a job of GitHub Actions, as .github/workflows/test.yml. The project has ordinalset
# among its devDependencies, a Dockerfile, and manifests in deploy/ that run localhost:5001/app:ci.
on: [push, pull_request]
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-latest
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with: { node-version: 22, cache: npm }
      - run: npm ci
      - name: Start the cluster
        run: |
          # Ubuntu gives ordinary users no namespaces; this machine is thrown away after the job.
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
