// Finds Argo CD Applications for which a change switches automatic pruning on. Argo CD still tracks
// the objects that it did not prune earlier, whereas Flux forgets them and never deletes them.
import type { KubernetesObject } from '../../../../../core/api/meta/object.ts';
import { argoFateOnPrune } from '../../../../owners/plan/deployers.ts';
import { prunesAutomatically } from '../../effect/argo-cd.ts';
import { changesOf } from '../places.ts';
import { declarationTitleOf } from '../tools.ts';
import type { SettingCheck } from './setting-check.ts';

const UNMARKED = { apiVersion: 'v1', kind: 'PersistentVolumeClaim', metadata: {} };

function prunesUnasked(application: KubernetesObject | undefined): boolean {
  const fate = argoFateOnPrune(UNMARKED, application);
  return prunesAutomatically(application) && fate.is === 'deleted' && !fate.condition;
}

/**
 * Every such Application is reported, because two revisions do not show whether it once had data.
 */
export const pruningSwitchedOn: SettingCheck = (pair) => {
  const { old, next } = pair;
  if (!old || !next?.declaration) return undefined;
  if (prunesUnasked(old.declaration) || !prunesUnasked(next.declaration)) return undefined;
  const line = changesOf(pair).find(({ text }) => /prune|automated/i.test(text));
  return {
    rule: 'pvc-deleted',
    severity: 'warning',
    object: next.declaration,
    message: `The change switches automatic pruning on for ${declarationTitleOf(next)}. Argo CD will now delete the objects that were removed from it earlier and are still in the cluster, including PVCs.`,
    how: 'Before you merge this change, look in Argo CD for resources that require pruning. Put those that you still need back into the repository.',
    place: line,
  };
};
