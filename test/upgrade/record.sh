#!/usr/bin/env bash
# Records what a released version stores, for upgrade.test.ts: record.sh RELEASE
#
# KUBECONFIG names a cluster of test/real/cluster.sh whose own StatefulSet controller is off. The release runs there
# with all the kinds and operators that it has. The sets keep running in the namespace release-RELEASE.
set -euo pipefail
cd "$(dirname "$0")"
release=${1:?name the release} namespace=release-$1
k() { kubectl --namespace "$namespace" "$@"; }
has_crd() { kubectl get crd "$1" >/dev/null 2>&1; }
until_true() { # COMMAND...
  local end=$((SECONDS + 300))
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < end)) || { echo "timed out waiting for: $*" >&2; exit 1; }
    sleep 1
  done
}
is_updated() { # SET
  k get "$1" --output json | jq --exit-status '.status.observedGeneration == .metadata.generation and
    .status.currentRevision == .status.updateRevision and .status.readyReplicas == .spec.replicas'
}

kubectl create namespace "$namespace"
until_true k get serviceaccount default
k apply --filename statefulsets.yaml
sets=(statefulset/classic) kinds=statefulsets
if has_crd ordinalsets.apps.ordinal.dev; then
  k apply --filename ordinalsets.yaml
  sets+=(ordinalset/varied ordinalset/fenced) kinds+=,ordinalsets
fi
if has_crd mongodbs.databases.ordinal.dev; then
  k apply --filename databases.yaml
  kinds=mongodbs,cassandras,$kinds
  until_true k get pod shop-0 ring-a-0
fi
for set in "${sets[@]}"; do until_true is_updated "$set"; done
# The first set of each kind gets a history.
for set in "${sets[@]:0:2}"; do
  k patch "$set" --type merge --patch '{"spec":{"template":{"metadata":{"annotations":{"version":"2"}}}}}'
done
for set in "${sets[@]}"; do until_true is_updated "$set"; done

# Owners come before their dependents. Secrets are left out; the operators create new ones.
{
  k get "$kinds,controllerrevisions,poddisruptionbudgets,persistentvolumeclaims,serviceaccounts,pods" --output json
  ! has_crd ordinalsets.apps.ordinal.dev || kubectl get deployments --namespace ordinal-system --output json
} | jq --compact-output '.items[] | del(.metadata.resourceVersion)' >"releases/$release.jsonl"
