#!/bin/sh
# For tests in Go, Python or any other language: starts a control plane in memory on a free port,
# runs the given command with KUBECONFIG set, and stops the control plane even if the command fails.
#
#   examples/any-language.sh go test ./...
#
# ORDINAL is the path of the ordinal command. It defaults to the one in this package, or in the PATH.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
beside=$here/../bin/ordinal.js
if [ -f "$beside" ]; then default="node $beside"; else default=ordinal; fi
ordinal=${ORDINAL:-$default}
data=$(mktemp -d)
finish() {
  $ordinal down --data-dir "$data" --wipe >/dev/null 2>&1 || true
  rm -rf "$data"
}
trap finish EXIT
trap 'exit 130' INT TERM
$ordinal up --data-dir "$data" --port 0 --nodes 0 --durability memory --detach >/dev/null
export KUBECONFIG="$data/kubeconfig"
# Tells envtest to use this cluster. `ordinal envtest` gives each Go package its own instead.
export USE_EXISTING_CLUSTER=true
"$@"
