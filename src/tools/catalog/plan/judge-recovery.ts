// Applies what the catalog knows about restoring operators to one object.
import {
  isJsonObject,
  type Json,
  type JsonObject,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { applyMergePatch } from '../../../core/api/meta/patch/merge-patch.ts';
import { ONE_TIME_ACTION_PATTERNS, OPERATOR_RECOVERIES } from './recoveries.ts';
import type { FieldMatch, Path } from './recovery.ts';

type Typed = Pick<KubernetesObject, 'apiVersion' | 'kind'>;

export const isCustom = ({ apiVersion }: Typed) => /\..*(?<!\.k8s\.io)\//.test(apiVersion);
export const operatorRecoveryOf = ({ apiVersion }: Typed) =>
  OPERATOR_RECOVERIES.find(({ groups }) =>
    groups.some((group) => apiVersion.startsWith(`${group}/`)),
  );
export const databaseKindOf = (object: Typed) =>
  operatorRecoveryOf(object)?.stores?.find(({ kind }) => kind === object.kind);

export const statusOf = (object: KubernetesObject) => (object as { status?: JsonObject }).status;
export const conditionsOf = (object: KubernetesObject) =>
  valuesAt(object, ['status', 'conditions']).flat(1).filter(isJsonObject);

export function valuesAt(value: unknown, [key, ...rest]: Path): Json[] {
  if (key === undefined) return (value ?? '') === '' ? [] : [value as Json];
  const parents = [value].flat().filter(isJsonObject);
  return parents.flatMap((parent) => valuesAt(parent[key], rest));
}

export const patchAt = (path: Path, value: Json) =>
  path.reduceRight<Json>((inner, key) => ({ [key]: inner }), value);

export const isMatch = (object: unknown, { path, value }: FieldMatch) =>
  valuesAt(object, path).some(
    (other) => !value || (typeof other !== 'object' && value.test(`${other}`)),
  );

/** True for an object of an unknown operator whose name suggests a one-time action. */
export const looksLikeOneTimeAction = (object: KubernetesObject) =>
  isCustom(object) &&
  !operatorRecoveryOf(object) &&
  ONE_TIME_ACTION_PATTERNS.kind.test(object.kind) &&
  !ONE_TIME_ACTION_PATTERNS.schedules.some((path) => isMatch(object, { path }));

/**
 * Whether the object is a one-time action that has already run. An action of a known kind counts in
 * any state, because one that was running during the backup has ended since.
 */
export function isFinishedAction(object: KubernetesObject): boolean {
  if (looksLikeOneTimeAction(object)) return Object.keys(statusToBackUp(object)!).length > 0;
  return (operatorRecoveryOf(object)?.actions ?? []).some(
    (action) =>
      action.kinds.includes(object.kind) &&
      (!action.if || isMatch(object, action.if)) &&
      !(action.unless && isMatch(object, action.unless)),
  );
}

/**
 * Returns the part of the status that a backup stores: the fields that the operator needs after a
 * restore, or the proof that an action of an unknown kind has ended. It never includes health
 * information. Undefined for kinds that need no status.
 */
export function statusToBackUp(object: KubernetesObject): JsonObject | undefined {
  if (looksLikeOneTimeAction(object)) {
    const { states, end } = ONE_TIME_ACTION_PATTERNS;
    const ended = states.filter((path) => isMatch(statusOf(object), { path, value: end }));
    return partOfStatus(object, ended, (type) => end.test(type));
  }
  const { status = [], conditions = [] } = databaseKindOf(object) ?? {};
  if (status.length + conditions.length === 0) return undefined;
  return partOfStatus(object, status, (type) => conditions.includes(type));
}

function partOfStatus(
  object: KubernetesObject,
  paths: readonly Path[],
  isWanted: (conditionType: string) => boolean,
): JsonObject {
  const conditions = conditionsOf(object)
    .filter(({ type, status }) => status === 'True' && isWanted(type as string))
    .map(({ observedGeneration: _generation, ...condition }) => condition);
  return paths
    .flatMap((path) => valuesAt(statusOf(object), path).map((value) => patchAt(path, value)))
    .reduce(applyMergePatch, conditions.length > 0 ? { conditions } : {}) as JsonObject;
}

/** True if the operator of this live object has yet to find its PVCs, and will then own them. */
export function adoptsClaims(live: KubernetesObject): boolean {
  const until = databaseKindOf(live)?.adoptsClaimsUntil;
  return !!until && !isMatch(live, until);
}
