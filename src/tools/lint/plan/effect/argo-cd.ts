// Argo CD as a deployer. test/third-party/argo-cd compares these predictions with the real one.
import type { FieldChange } from '../../../../core/api/meta/changed-fields.ts';
import { nameOf, type KubernetesObject } from '../../../../core/api/meta/object.ts';
import {
  argoPhasesOf,
  isArgoHook,
  annotationItemsOf,
  SYNC_OPTIONS,
  syncOptionsOf,
} from '../../../owners/plan/deployers.ts';
import type { Application } from '../application.ts';
import { refusedFields } from '../rejected-fields.ts';
import type { ClusterModel } from './cluster-model.ts';
import { fieldOf, textsAt } from './fields.ts';
import { runHookScript } from './hook-script.ts';
import { isIgnoredByArgo } from './ignored-differences.ts';
import { APPLY, syncObject, type UpdateMethod } from './sync.ts';

export const ARGO_CD = 'Argo CD';
export const RESOURCES_FINALIZER = 'resources-finalizer.argocd.argoproj.io';

/** Whether the Application prunes without a person. */
export const prunesAutomatically = (application: KubernetesObject | undefined) =>
  fieldOf(application, 'spec.syncPolicy.automated.prune') === true &&
  fieldOf(application, 'spec.syncPolicy.automated.enabled') !== false;

/** Whether its objects are deleted with an Application. */
export const hasResourcesFinalizer = (application: KubernetesObject | undefined) =>
  textsAt(application, 'metadata.finalizers').some(
    (text) => text.split('/')[0] === RESOURCES_FINALIZER,
  );

/** Whether an ApplicationSet deletes the Applications that it no longer generates. */
export const deletesApplications = (set: KubernetesObject) =>
  !/^create-(only|update)$/.test(String(fieldOf(set, 'spec.syncPolicy.applicationsSync')));

export function argoUpdateMethod(
  wanted: KubernetesObject,
  stored: KubernetesObject,
  application?: KubernetesObject,
): UpdateMethod {
  const marks = [wanted, stored].flatMap((object) => annotationItemsOf(object, SYNC_OPTIONS));
  if (!marks.includes('Force=true')) return APPLY;
  const options = [...marks, ...syncOptionsOf(application)];
  // Argo CD never replaces Namespaces and CRDs, because their content would be deleted with them.
  const isSpared = /^(Namespace|CustomResourceDefinition)$/.test(wanted.kind);
  if (options.includes('Replace=true')) {
    const setting = 'the sync options Force=true and Replace=true';
    return isSpared ? APPLY : { is: 'replace', by: ARGO_CD, setting };
  }
  const isServerSide =
    options.includes('ServerSideApply=true') && !marks.includes('ServerSideApply=false');
  return isServerSide ? APPLY : { is: 'force', by: ARGO_CD, setting: 'the sync option Force=true' };
}

const POLICIES_OF_HELM: Readonly<Record<string, string>> = {
  'before-hook-creation': 'BeforeHookCreation',
  'hook-succeeded': 'HookSucceeded',
  'hook-failed': 'HookFailed',
};

function policiesOf(hook: KubernetesObject): string[] {
  const policies = [
    ...annotationItemsOf(hook, 'argocd.argoproj.io/hook-delete-policy'),
    ...annotationItemsOf(hook, 'helm.sh/hook-delete-policy').flatMap(
      (item) => POLICIES_OF_HELM[item] ?? [],
    ),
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

const IGNORED =
  'But the Application ignores differences there, so Argo CD leaves the field as it is, and the change has no effect.';

/** A sync without its pruning. Hooks are assumed to succeed. */
export function argoSync(cluster: ClusterModel, sync: Sync): void {
  const { from, to, application, isOutOfSync } = sync;
  const hooksOf = (phase: string) =>
    [...to.objects.values()].filter(
      (object) => nameOf(object) !== '' && argoPhasesOf(object).includes(phase),
    );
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
    syncObject(cluster, { wanted, original }, (object, stored) =>
      argoUpdateMethod(object, stored, application),
    );
  }
  const refusals = cluster.refusals.slice(earlierRefusals);
  for (const refusal of refusals) {
    const fields = refusedFields(refusal);
    const isIgnored = ({ field }: FieldChange) =>
      isIgnoredByArgo(refusal.object, field, application);
    if (fields.length > 0 && fields.every(isIgnored)) cluster.overcome(refusal, IGNORED);
  }
  // `HookFailed` applies when the sync as a whole fails, so it also deletes hooks that have
  // succeeded.
  if (refusals.length > 0) for (const hook of hooksOf('PreSync')) deleteBy('HookFailed', hook);
  [...hooksOf('Sync'), ...hooksOf('PostSync')].forEach(run);
  for (const hook of ['PreSync', 'Sync', 'PostSync'].flatMap(hooksOf))
    deleteBy('HookSucceeded', hook);
}
