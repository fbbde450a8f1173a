name: Ordinal
description: Start a Kubernetes-compatible cluster, and cache it as a checkpoint after its setup.
inputs:
  key:
    description: Names the checkpoint in the cache. Change it whenever the setup changes. Empty caches nothing.
    default: ''
  setup:
    description: Bash commands that prepare the cluster. They run only if no checkpoint is cached.
    default: ''
  options:
    description: Options of `ordinal up`, separated by spaces, such as `--nodes 3`.
    default: ''
  images:
    description: Whether the checkpoint includes the images of the pods.
    default: 'true'
outputs:
  cache-hit:
    description: Is `true` if the cluster was started from a cached checkpoint.
    value: ${{ steps.cache.outputs.cache-hit }}
runs:
  using: composite
  steps:
    - name: Install Ordinal
      shell: bash
      run: |
        npm ci --prefix "$GITHUB_ACTION_PATH" --no-audit --no-fund
        mkdir -p "$RUNNER_TEMP/ordinal-bin"
        ln -sf "$GITHUB_ACTION_PATH/bin/ordinal.js" "$RUNNER_TEMP/ordinal-bin/ordinal"
        echo "$RUNNER_TEMP/ordinal-bin" >>"$GITHUB_PATH"
    # Ubuntu blocks user namespaces for non-root users. A hosted runner is discarded after the job.
    - name: Allow user namespaces
      if: runner.environment == 'github-hosted'
      shell: bash
      run: sudo sysctl --ignore -w kernel.apparmor_restrict_unprivileged_userns=0
    - name: Restore the checkpoint
      id: cache
      if: inputs.key != ''
      uses: actions/cache/restore@v4
      with:
        path: ${{ runner.temp }}/ordinal.checkpoint
        key: ordinal-${{ runner.arch }}-${{ inputs.key }}
    - name: Start the cluster
      shell: bash
      env:
        KEY: ${{ inputs.key }}
        SETUP: ${{ inputs.setup }}
        OPTIONS: ${{ inputs.options }}
        IMAGES: ${{ inputs.images }}
        CACHE_HIT: ${{ steps.cache.outputs.cache-hit }}
      run: |
        checkpoint=$RUNNER_TEMP/ordinal.checkpoint
        export KUBECONFIG=$RUNNER_TEMP/ordinal.kubeconfig
        echo "KUBECONFIG=$KUBECONFIG" >>"$GITHUB_ENV"
        read -ra options <<<"$OPTIONS"
        if [ "$CACHE_HIT" = true ]; then
          ordinal up --detach --kubeconfig "$KUBECONFIG" --from "$checkpoint" "${options[@]}"
        else
          ordinal up --detach --kubeconfig "$KUBECONFIG" "${options[@]}"
          bash -euo pipefail -c "$SETUP"
          if [ "$IMAGES" = true ]; then images=(--images); else images=(); fi
          [ -z "$KEY" ] || ordinal save "${images[@]}" "$checkpoint"
        fi
    - name: Cache the checkpoint
      if: inputs.key != '' && steps.cache.outputs.cache-hit != 'true'
      uses: actions/cache/save@v4
      with:
        path: ${{ runner.temp }}/ordinal.checkpoint
        key: ordinal-${{ runner.arch }}-${{ inputs.key }}
