// `kubectl apply` as a deployer. Whatever runs it may prune, so removed objects count as deleted.
// The manifests do not say which tool that is, but a mark of Argo CD or Flux suggests it.
import type { KubernetesObject } from '../../../../core/api/meta/object.ts';
import {
  argoFateOnPrune,
  fluxFate,
  HELM_KEEP,
  helmKeepsOnUpgrade,
  KEPT,
  fluxAnnotationGroupOf,
  SYNC_OPTIONS,
  type DeletionOutcome,
} from '../../../owners/plan/deployers.ts';
import { isHook, type Application } from '../application.ts';
import { argoUpdateMethod } from './argo-cd.ts';
import type { ClusterModel } from './cluster-model.ts';
import type { Deployer, ApplicationVersion } from './deployer.ts';
import { fluxUpdateMethod } from './flux.ts';
import { syncObject, type UpdateMethodOf } from './sync.ts';

export const kubectlDeployer: Deployer = {
  name: 'a tool that prunes',
  keepingAnnotations: {
    ...HELM_KEEP,
    [SYNC_OPTIONS]: 'Prune=false',
    [`${fluxAnnotationGroupOf()}/prune`]: 'disabled',
  },
  keeps: (object) => fateUnderAnyTool(object).is === 'kept',
  install(cluster, { application }) {
    for (const object of application.objects.values()) cluster.apply(object);
  },
  upgrade: applyAndPrune,
  rollBack: applyAndPrune,
};

export function fateUnderAnyTool(object: KubernetesObject): DeletionOutcome {
  const ofFlux = fluxFate(object);
  const fate = argoFateOnPrune(object);
  if (isHook(object) || ofFlux.is === 'kept') return KEPT;
  if (fate.is === 'deleted' && ofFlux.condition) return ofFlux;
  // Helm's annotation does not prove that Helm deploys the object, because charts have it under any
  // deployer.
  const condition =
    'unless that tool is Helm, the only one that heeds helm.sh/resource-policy then';
  return fate.is === 'deleted' && helmKeepsOnUpgrade(object) ? { ...fate, condition } : fate;
}

const methodOfAnyTool: UpdateMethodOf = (wanted, stored) => {
  const method = fluxUpdateMethod(wanted, stored);
  return method.is === 'apply' ? argoUpdateMethod(wanted, stored) : method;
};

export function applyWithAnyTool(cluster: ClusterModel, from: Application, to: Application): void {
  for (const [identity, wanted] of to.objects) {
    const original = from.objects.get(identity);
    // An existing hook is not updated, because the tool that it was written for recreates it when
    // needed.
    const isOfHook = isHook(wanted) || (original !== undefined && isHook(original));
    if (!isOfHook || !cluster.find(wanted))
      syncObject(cluster, { wanted, original }, methodOfAnyTool);
  }
}

function applyAndPrune(
  cluster: ClusterModel,
  from: ApplicationVersion,
  to: ApplicationVersion,
): ApplicationVersion {
  applyWithAnyTool(cluster, from.application, to.application);
  if (cluster.hasFailed) return to;
  for (const [identity, object] of from.application.objects) {
    const stored = to.application.objects.has(identity) ? undefined : cluster.find(object);
    const fate = stored && !isHook(object) ? fateUnderAnyTool(stored) : KEPT;
    if (fate.is === 'deleted') cluster.delete(object, { is: 'removed', condition: fate.condition });
  }
  return to;
}
