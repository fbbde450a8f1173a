// Changes what a restore creates, so that no operator repeats an action on the restored data. Pure.
import { groupKindOf, apiGroupOf } from '../../../../core/api/meta/group-kind.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  uidOf,
  type Json,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { applyMergePatch } from '../../../../core/api/meta/patch/merge-patch.ts';
import { commandOf, commandLines } from '../../../../core/base/pure/command.ts';
import {
  databaseKindOf,
  isFinishedAction,
  isMatch,
  looksLikeOneTimeAction,
  patchAt,
  statusOf,
} from '../../../catalog/plan/judge-recovery.ts';
import { pausePatchesOf } from '../../../owners/plan/suspension.ts';
import { isDataObject } from '../../objects/operated-objects.ts';
import type { SkipReason, ObjectToRestore } from '../objects/restore-selection.ts';

export const withMergePatches = (object: KubernetesObject, ...patches: Json[]) =>
  patches.reduce(applyMergePatch, object as unknown as Json) as unknown as KubernetesObject;

export function prepareForOperators(wanted: readonly ObjectToRestore[]): ObjectToRestore[] {
  const actions = actionsAmong(wanted.map(({ object }) => object));
  return wanted.map((entry) => {
    const { object } = entry;
    const skipped = actions.get(uidOf(object)) ?? entry.skipped ?? leftToOperator(object);
    return skipped ? { ...entry, skipped } : { ...entry, ...withPrecautions(object) };
  });
}

/**
 * Finds the one-time actions and the objects that they control, such as Jobs, keyed by UID.
 * Controlled objects that hold data are not included, and so are still restored.
 */
function actionsAmong(objects: readonly KubernetesObject[]): Map<string, SkipReason> {
  const own: SkipReason = { by: 'action', reason: 'it is a one-time action, and would run again' };
  const part: SkipReason = { by: 'action', reason: 'it is a part of a one-time action' };
  const found = new Map(objects.filter(isFinishedAction).map((object) => [uidOf(object), own]));
  const owned = objects.filter((object) => controllerOf(object) && !isDataObject(object));
  // The loop also visits the entries that it adds.
  for (const uid of found.keys()) {
    for (const object of owned)
      if (controllerOf(object)!.uid === uid) found.set(uidOf(object), part);
  }
  return found;
}

/**
 * Skips the pods and Jobs that a known operator controls. A restored pod would start before its
 * operator has given it a role, and a restored Job would run again.
 */
function leftToOperator(object: KubernetesObject): SkipReason | undefined {
  const controller = controllerOf(object);
  const runs = ['/Pod', 'batch/Job'].includes(groupKindOf(object));
  if (!runs || !controller || !databaseKindOf(controller)) return undefined;
  return { by: 'operator', reason: 'its operator creates it' };
}

function withPrecautions(object: KubernetesObject): Pick<ObjectToRestore, 'object' | 'caveat'> {
  if (looksLikeOneTimeAction(object)) {
    const caveat =
      'it runs again if it is a one-time action; the backup does not show it as finished';
    return { object, caveat };
  }
  // Backups of earlier versions have no status.
  if (statusOf(object)) return { object };
  const { identity, requests = [] } = databaseKindOf(object) ?? {};
  const pause = pausePatchesOf(object);
  if (identity && pause) {
    const type = `${object.kind.toLowerCase()}.${apiGroupOf(object)}`;
    const target = [type, nameOf(object), '-n', namespaceOf(object)];
    const patch = (body: Json, ...rest: string[]) =>
      commandOf(
        'kubectl',
        'patch',
        ...target,
        '--type',
        'merge',
        '-p',
        JSON.stringify(body),
        ...rest,
      );
    const write = patch({ status: { [identity.name]: 'ID' } }, '--subresource', 'status');
    const caveat = `it is paused, because the backup lacks its status.${identity.name}; with the ID from ${identity.source}, run${commandLines([write, patch(pause.resume)])}`;
    return { object: withMergePatches(object, pause.suspend), caveat };
  }
  const present = requests.filter((path) => isMatch(object, { path }));
  if (present.length === 0) return { object };
  const names = present.map((path) => path.join('.')).join(', ');
  return {
    object: withMergePatches(object, ...present.map((path) => patchAt(path, null))),
    caveat: `it lacks ${names}, which its operator would carry out again; remove that from your manifests too`,
  };
}
