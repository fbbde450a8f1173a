# Publishes the controller's image for amd64 and arm64, with SBOMs, when a tag vX.Y.Z is pushed. The image is
# ghcr.io/OWNER/REPOSITORY:X.Y.Z of whoever hosts the repository.
name: Release
on:
  push:
    tags: ['v*']
permissions:
  contents: read
jobs:
  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write
    steps:
      - uses: actions/checkout@v4
        with:
          persist-credentials: false
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - uses: oras-project/setup-oras@v1
      - uses: anchore/sbom-action/download-syft@v0
        id: syft
      - name: Check that the tag is the version of the package
        run: |
          version=$(node -p 'require("./package.json").version')
          [ "$GITHUB_REF_NAME" = "v$version" ] || { echo "the tag must be v$version"; exit 1; }
          echo "IMAGE=ghcr.io/${GITHUB_REPOSITORY,,}:$version" >>"$GITHUB_ENV"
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
          "$SYFT" scan file:package-lock.json --output spdx-json=npm.spdx.json
      - name: Run the image
        run: |
          docker load --input amd64.tar
          docker run --rm --read-only "$IMAGE-amd64" --version
      - name: Publish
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
