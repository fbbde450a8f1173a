// `kubectl apply` as a deployer. Whatever runs it may prune, so removed objects count as deleted.
import { isHook } from '../application.ts';
import type { ClusterModel } from './cluster-model.ts';
import type { Deployer, Version } from './deployer.ts';

/** Plain manifests may be applied by any of these tools. */
const KEEPING = {
  'helm.sh/resource-policy': 'keep',
  'argocd.argoproj.io/sync-options': 'Prune=false',
  'kustomize.toolkit.fluxcd.io/prune': 'disabled',
};

export const kubectlDeployer: Deployer = {
  name: 'a tool that prunes',
  keepingAnnotations: KEEPING,
  keeps: ({ metadata }) =>
    Object.entries(KEEPING).some(([key, value]) => metadata.annotations?.[key]?.includes(value)),
  install(cluster, { application }) {
    for (const object of application.objects.values()) cluster.apply(object);
  },
  upgrade: applyAndPrune,
  rollBack: applyAndPrune,
};

function applyAndPrune(cluster: ClusterModel, from: Version, to: Version): Version {
  const [old, next] = [from.application.objects, to.application.objects];
  for (const [identity, wanted] of next) {
    const original = old.get(identity);
    // The tool that a hook was written for recreates it when it is needed.
    const isOfHook = isHook(wanted) || (original !== undefined && isHook(original));
    if (!isOfHook || !cluster.find(wanted)) cluster.apply(wanted, original);
  }
  if (cluster.hasFailed) return to;
  for (const [identity, object] of old) {
    const stored = next.has(identity) || isHook(object) ? undefined : cluster.find(object);
    if (stored && !kubectlDeployer.keeps(stored)) cluster.delete(object, { is: 'removed' });
  }
  return to;
}
