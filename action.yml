name: Ordinal
description: Lint a pull request for changes that lose data, or start a Kubernetes-compatible cluster and cache it as a checkpoint.
inputs:
  command:
    description: Either `up`, which starts a cluster, or `lint`, which examines the checked-out change.
    default: up
  key:
    description: Names the checkpoint in the cache. Change it whenever the setup changes. Empty caches nothing.
    default: ''
  setup:
    description: Bash commands that prepare the cluster. They run only if no checkpoint is cached.
    default: ''
  options:
    description: Options of `ordinal up` or `ordinal lint`, separated by spaces, such as `--nodes 3`.
    default: ''
  images:
    description: Whether the checkpoint includes the images of the pods.
    default: 'true'
  comment:
    description: Whether `lint` keeps a comment on the pull request up to date.
    default: 'true'
  token:
    description: 'The token for that comment. It needs the permission `pull-requests: write`.'
    default: ${{ github.token }}
outputs:
  cache-hit:
    description: Is `true` if the cluster was started from a cached checkpoint.
    value: ${{ steps.cache.outputs.cache-hit }}
runs:
  using: composite
  steps:
    - name: Reject an unknown command
      if: inputs.command != 'up' && inputs.command != 'lint'
      shell: bash
      run: |
        echo '::error::The input command must be up or lint.'
        exit 2
    - name: Install Ordinal
      shell: bash
      run: |
        npm ci --prefix "$GITHUB_ACTION_PATH" --no-audit --no-fund
        mkdir -p "$RUNNER_TEMP/ordinal-bin"
        ln -sf "$GITHUB_ACTION_PATH/bin/ordinal.js" "$RUNNER_TEMP/ordinal-bin/ordinal"
        echo "$RUNNER_TEMP/ordinal-bin" >>"$GITHUB_PATH"
    - name: Lint the change
      if: inputs.command == 'lint'
      shell: bash
      env:
        INPUT_OPTIONS: ${{ inputs.options }}
        INPUT_COMMENT: ${{ inputs.comment }}
        INPUT_TOKEN: ${{ inputs.token }}
      run: node "$GITHUB_ACTION_PATH/dist/github-action.cjs"
    # Ubuntu blocks user namespaces for non-root users. A hosted runner is discarded after the job.
    - name: Allow user namespaces
      if: inputs.command == 'up' && runner.environment == 'github-hosted'
      shell: bash
      run: sudo sysctl --ignore -w kernel.apparmor_restrict_unprivileged_userns=0
    - name: Restore the checkpoint
      id: cache
      if: inputs.command == 'up' && inputs.key != ''
      uses: actions/cache/restore@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/ordinal.checkpoint
        key: ordinal-${{ runner.arch }}-${{ inputs.key }}
    - name: Start the cluster
      if: inputs.command == 'up'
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
      if: inputs.command == 'up' && inputs.key != '' && steps.cache.outputs.cache-hit != 'true'
      uses: actions/cache/save@27d5ce7f107fe9357f9df03efb73ab90386fccae # v5.0.5
      with:
        path: ${{ runner.temp }}/ordinal.checkpoint
        key: ordinal-${{ runner.arch }}-${{ inputs.key }}
