// Argo CD as a deployer. test/argo-cd compares these predictions with the real one.
import { hookEventsOf } from '../../../../core/api/helm-hooks.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import type { Application } from '../application.ts';
import type { ClusterModel } from './cluster-model.ts';
import { fieldOf, textsAt } from './fields.ts';
import { runHookScript } from './hook-script.ts';
import { APPLY, DELETED, KEPT, syncObject, type Fate, type Method } from './sync.ts';

export const ARGO_CD = 'Argo CD';
export const SYNC_OPTIONS = 'argocd.argoproj.io/sync-options';
export const RESOURCES_FINALIZER = 'resources-finalizer.argocd.argoproj.io';

function listIn({ metadata }: KubernetesObject, annotation: string): string[] {
  const text: unknown = metadata.annotations?.[annotation];
  return typeof text === 'string' ? text.split(',').map((one) => one.trim()) : [];
}

export const syncOptionsOf = (application: KubernetesObject | undefined) =>
  textsAt(application, 'spec.syncPolicy.syncOptions');

/** An object's own option takes precedence over that of its Application. */
function optionOf(name: string, object: KubernetesObject, application?: KubernetesObject) {
  const options = [...listIn(object, SYNC_OPTIONS), ...syncOptionsOf(application)];
  return options.find((one) => one.startsWith(`${name}=`))?.slice(name.length + 1);
}

/** Whether the Application prunes without a person. */
export const prunesAutomatically = (application: KubernetesObject | undefined) =>
  fieldOf(application, 'spec.syncPolicy.automated.prune') === true &&
  fieldOf(application, 'spec.syncPolicy.automated.enabled') !== false;

const CONFIRMED: Fate = { is: 'deleted', condition: 'once somebody confirms that' };

/** In a sync with pruning. Neither Helm's annotation nor `Delete=false` keeps an object then. */
export function argoFateOnPrune(object: KubernetesObject, application?: KubernetesObject): Fate {
  const option = optionOf('Prune', object, application);
  if (option === 'false' || isArgoHook(object)) return KEPT;
  return option === 'confirm' ? CONFIRMED : DELETED;
}

/** When its Application is deleted with the finalizer. `Prune=false` does not keep it then. */
export function argoFateOnDeletion(object: KubernetesObject, application?: KubernetesObject): Fate {
  const option = optionOf('Delete', object, application);
  const isKept =
    option === 'false' ||
    object.kind === 'CustomResourceDefinition' ||
    listIn(object, 'helm.sh/resource-policy').includes('keep');
  if (isKept) return KEPT;
  return option === 'confirm' ? CONFIRMED : DELETED;
}

/** Whether its objects are deleted with an Application. */
export const hasResourcesFinalizer = (application: KubernetesObject | undefined) =>
  textsAt(application, 'metadata.finalizers').some(
    (one) => one.split('/')[0] === RESOURCES_FINALIZER,
  );

/** Whether an ApplicationSet deletes the Applications that it no longer generates. */
export const deletesApplications = (set: KubernetesObject) =>
  !/^create-(only|update)$/.test(String(fieldOf(set, 'spec.syncPolicy.applicationsSync')));

export function argoMethod(
  wanted: KubernetesObject,
  stored: KubernetesObject,
  application?: KubernetesObject,
): Method {
  const marks = [wanted, stored].flatMap((one) => listIn(one, SYNC_OPTIONS));
  if (!marks.includes('Force=true')) return APPLY;
  const options = [...marks, ...syncOptionsOf(application)];
  // Argo CD never replaces these, because their content would go with them.
  const isSpared = /^(Namespace|CustomResourceDefinition)$/.test(wanted.kind);
  if (options.includes('Replace=true')) {
    const setting = 'the sync options Force=true and Replace=true';
    return isSpared ? APPLY : { is: 'replace', by: ARGO_CD, setting };
  }
  const isServerSide =
    options.includes('ServerSideApply=true') && !marks.includes('ServerSideApply=false');
  return isServerSide ? APPLY : { is: 'force', by: ARGO_CD, setting: 'the sync option Force=true' };
}

/** Argo CD cannot tell an installation from an upgrade, so it runs the hooks of both each time. */
const PHASES_OF_HELM: Readonly<Record<string, string>> = {
  'pre-install': 'PreSync',
  'pre-upgrade': 'PreSync',
  'post-install': 'PostSync',
  'post-upgrade': 'PostSync',
};

const POLICIES_OF_HELM: Readonly<Record<string, string>> = {
  'before-hook-creation': 'BeforeHookCreation',
  'hook-succeeded': 'HookSucceeded',
  'hook-failed': 'HookFailed',
};

function phasesOf(object: KubernetesObject): string[] {
  const own = listIn(object, 'argocd.argoproj.io/hook');
  const ofHelm = hookEventsOf(object).filter((event) => event !== 'crd-install');
  return own.length > 0 ? own : ofHelm.map((event) => PHASES_OF_HELM[event] ?? 'Skip');
}

const isArgoHook = (object: KubernetesObject) => phasesOf(object).length > 0;

function policiesOf(hook: KubernetesObject): string[] {
  const policies = [
    ...listIn(hook, 'argocd.argoproj.io/hook-delete-policy'),
    ...listIn(hook, 'helm.sh/hook-delete-policy').flatMap((one) => POLICIES_OF_HELM[one] ?? []),
  ];
  return policies.length > 0 ? policies : ['BeforeHookCreation'];
}

interface Sync {
  readonly from: Application;
  readonly to: Application;
  readonly application: KubernetesObject | undefined;
  /** Whether the manifest of an object differs from the one that was applied before. */
  readonly isOutOfSync: (object: KubernetesObject) => boolean;
}

/** A sync without its pruning. Hooks are assumed to succeed. */
export function argoSync(cluster: ClusterModel, sync: Sync): void {
  const { from, to, application, isOutOfSync } = sync;
  const hooksOf = (phase: string) =>
    [...to.objects.values()].filter((one) => nameOf(one) !== '' && phasesOf(one).includes(phase));
  const deleteBy = (policy: string, hook: KubernetesObject) => {
    if (policiesOf(hook).includes(policy)) cluster.delete(hook, { is: 'hook', by: ARGO_CD });
  };
  const run = (hook: KubernetesObject) => {
    deleteBy('BeforeHookCreation', hook);
    cluster.apply(hook);
    runHookScript(hook, to, cluster);
  };
  const isSelective = syncOptionsOf(application).includes('ApplyOutOfSyncOnly=true');
  const earlierRefusals = cluster.refusals.length;
  hooksOf('PreSync').forEach(run);
  for (const [identity, wanted] of to.objects) {
    if (isArgoHook(wanted) || (isSelective && cluster.find(wanted) && !isOutOfSync(wanted)))
      continue;
    const original = from.objects.get(identity);
    syncObject(cluster, { wanted, original }, (one, stored) =>
      argoMethod(one, stored, application),
    );
  }
  // This policy is about the whole sync, so it also deletes a hook that has succeeded.
  if (cluster.refusals.length > earlierRefusals)
    for (const hook of hooksOf('PreSync')) deleteBy('HookFailed', hook);
  [...hooksOf('Sync'), ...hooksOf('PostSync')].forEach(run);
  for (const hook of ['PreSync', 'Sync', 'PostSync'].flatMap(hooksOf))
    deleteBy('HookSucceeded', hook);
}
