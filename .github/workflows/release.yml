# Runs the gate when a tag vX.Y.Z is pushed, and then publishes the controller's image for amd64 and arm64 with SBOMs, as
# ghcr.io/OWNER/REPOSITORY:X.Y.Z, and its chart, as ghcr.io/OWNER/charts/ordinal. npm knows this file by its name, as the
# package's trusted publisher. All three are published with a signed provenance, which names this workflow and the commit.
name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  test:
    uses: ./.github/workflows/ci.yml
    with:
      mode: --release
  publish:
    needs: test
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
      # To sign and store the provenance, and to log in to npm.
      id-token: write
      attestations: write
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          # Trusted publishing needs npm 11.5.1 or later, which comes with it.
          node-version: 24
      - uses: azure/setup-helm@9bc31f4ebc9c6b171d7bfbaa5d006ae7abdb4310 # v5.0.1
      - uses: oras-project/setup-oras@38de303aac69abb66f3e6255b7198bff35f323e3 # v2.0.0
      - uses: anchore/sbom-action/download-syft@e22c389904149dbc22b58101806040fa8d37a610 # v0.24.0
        id: syft
      - name: Check that the tag is the version of the package
        run: |
          version=$(node -p 'require("./package.json").version')
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "the tag must be v$version"; exit 1; }
          echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}:$version" >>"$GITHUB_ENV"
      - name: Name the repository in the package, because npm compares it with the provenance
        run: npm pkg set repository.type=git "repository.url=git+$GITHUB_SERVER_URL/$GITHUB_REPOSITORY.git"
      - run: npm ci
      - name: Build the images and their SBOMs
        env:
          SYFT: ${{ steps.syft.outputs.cmd }}
        run: |
          for architecture in amd64 arm64; do
            node bin/ordinal.js image controller --in docker --platform "linux/$architecture" \
              --tag "$IMAGE-$architecture" --output "$architecture.tar"
            "$SYFT" scan "oci-archive:$architecture.tar" --output "spdx-json=$architecture.spdx.json"
          done
          # A scanner cannot see the npm packages inside the program's bundles.
          node scripts/shipped-lockfile.mjs >"$RUNNER_TEMP/package-lock.json"
          "$SYFT" scan "file:$RUNNER_TEMP/package-lock.json" --output spdx-json=npm.spdx.json
      - name: Build the package and the chart
        run: .ci/release build "$RUNNER_TEMP/release" "$IMAGE"
      - name: Run the image
        run: |
          docker load --input amd64.tar
          docker run --rm --read-only "$IMAGE-amd64" --version
      - name: Publish the image and the chart
        id: published
        env:
          TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          for architecture in amd64 arm64; do
            skopeo copy "oci-archive:$architecture.tar" "docker://$IMAGE-$architecture"
          done
          docker buildx imagetools create --tag "$IMAGE" "$IMAGE-amd64" "$IMAGE-arm64"
          for sbom in amd64 arm64 npm; do
            oras attach --artifact-type application/spdx+json "$IMAGE" "$sbom.spdx.json:application/spdx+json"
          done
          helm registry login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$TOKEN"
          charts=ghcr.io/${GITHUB_REPOSITORY_OWNER,,}/charts
          .ci/release publish-chart "$RUNNER_TEMP/release" "oci://$charts"
          image_digest=$(oras resolve "$IMAGE")
          chart_digest=$(oras resolve "$charts/ordinal:${IMAGE##*:}")
          printf '%s\n' "image=${IMAGE%:*}" "image-digest=$image_digest" "chart=$charts/ordinal" "chart-digest=$chart_digest" >>"$GITHUB_OUTPUT"
      - name: Publish the provenance of the image
        uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-name: ${{ steps.published.outputs.image }}
          subject-digest: ${{ steps.published.outputs.image-digest }}
          push-to-registry: true
      - name: Publish the provenance of the chart
        uses: actions/attest-build-provenance@977bb373ede98d70efdf65b84cb5f73e068dcc2a # v3.0.0
        with:
          subject-name: ${{ steps.published.outputs.chart }}
          subject-digest: ${{ steps.published.outputs.chart-digest }}
          push-to-registry: true
      - name: Publish the package
        run: .ci/release publish-package "$RUNNER_TEMP/release" --provenance --access public
