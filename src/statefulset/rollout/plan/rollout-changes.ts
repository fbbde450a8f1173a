// The patches that restart, undo, pause and resume the rollout of a set. `ordinal rollout` sends
// them, and the dashboard shows them as kubectl commands.
import type { ControllerRevision, PodTemplateSpec } from '../../../core/api/generated/types.ts';
import { jsonEqual } from '../../../core/api/meta/json-equal.ts';
import {
  isControlledBy,
  isJsonObject,
  type Json,
  type KubernetesObject,
} from '../../../core/api/meta/object.ts';
import { applyJsonPatch } from '../../../core/api/meta/patch/json-patch.ts';
import { applyMergePatch } from '../../../core/api/meta/patch/merge-patch.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { withTemplateDefaults } from '../../../core/api/ordinal/effective-changes.ts';
import {
  dataText,
  sortRevisions,
  templateAtRevision,
} from '../../../core/workload/plan/revision-data.ts';

export interface SetPatch {
  readonly type: 'merge' | 'json';
  readonly body: object;
}

/** On a paused StatefulSet: the partition that it had before. */
const PAUSED_PARTITION = 'apps.ordinal.dev/partition-before-pause';

const merge = (body: object): SetPatch => ({ type: 'merge', body });

/** The object as the API server would store it. */
export function withPatch<T extends KubernetesObject>(object: T, { type, body }: SetPatch): T {
  const apply = type === 'merge' ? applyMergePatch : applyJsonPatch;
  return apply(object as unknown as Json, body as Json) as unknown as T;
}

/**
 * Builds the patch that restarts the pods, with the same annotation as `kubectl rollout restart`.
 */
export function restartPatch(time: string): SetPatch {
  const annotations = { 'kubectl.kubernetes.io/restartedAt': time };
  return merge({ spec: { template: { metadata: { annotations } } } });
}

/**
 * Builds the patch that rolls the template back to a revision. It changes only the fields that
 * differ, so that the others keep their field managers.
 */
export function undoPatch(set: AnySet, revision: ControllerRevision): SetPatch {
  const wanted = templateAtRevision(set, revision);
  const written = set.spec?.template;
  const minimal = asWritten(
    withTemplateDefaults(wanted) as Json,
    written as Json,
    withTemplateDefaults(written) as Json,
  ) as PodTemplateSpec | undefined;
  // Fall back to the full template if the minimal one is not equivalent. A default may depend on a
  // field that changes, as imagePullPolicy depends on the image.
  const value = normalText(minimal) === normalText(wanted) ? minimal : wanted;
  return { type: 'json', body: [{ op: 'replace', path: '/spec/template', value }] };
}

/** The revisions of the set, oldest first. */
export function revisionHistoryOf(
  set: AnySet,
  all: readonly ControllerRevision[],
): ControllerRevision[] {
  return sortRevisions(all.filter((revision) => isControlledBy(revision, set)));
}

/**
 * Returns the newest revision whose template differs from the set's. That is not always the second
 * newest revision, because the set's template has no revision if it is invalid or the controller
 * has not seen it yet.
 */
export function previousRevision(
  set: AnySet,
  history: readonly ControllerRevision[],
): ControllerRevision | undefined {
  return history.findLast((revision) => !hasTemplateOf(set, revision));
}

export function hasTemplateOf(set: AnySet, revision: ControllerRevision): boolean {
  return normalText(set.spec?.template) === normalText(templateAtRevision(set, revision));
}

const normalText = (template?: PodTemplateSpec) => dataText(withTemplateDefaults(template));

export function isPaused({ kind, metadata, spec }: AnySet): boolean {
  if (kind === 'OrdinalSet') return spec?.paused === true;
  // Check the partition as well as the annotation, because applying a manifest may have reset the
  // partition since the pause.
  const before = metadata.annotations?.[PAUSED_PARTITION];
  return before !== undefined && partitionOf(spec) > 0;
}

export function partitionOf(spec: AnySet['spec']): number {
  return spec?.updateStrategy?.rollingUpdate?.partition ?? 0;
}

/**
 * Builds the patch that pauses a rollout. A StatefulSet has no `paused` field, so its partition is
 * raised instead. Pods that are already updated stay above the partition, because below it they
 * would be recreated with the old template.
 */
export function pausePatch({ kind, metadata, spec, status }: AnySet): SetPatch {
  if (kind === 'OrdinalSet') return merge({ spec: { paused: true } });
  const isRolling =
    status?.observedGeneration === metadata.generation &&
    status?.currentRevision !== status?.updateRevision;
  const replicas = spec?.replicas ?? 1;
  const outdated = replicas - (isRolling ? (status?.updatedReplicas ?? 0) : 0);
  const before = partitionOf(spec);
  return partitionPatch(Math.max(before, outdated, 1), String(before));
}

export function resumePatch({ kind, metadata }: AnySet): SetPatch {
  if (kind === 'OrdinalSet') return merge({ spec: { paused: null } });
  return partitionPatch(Number(metadata.annotations?.[PAUSED_PARTITION]) || 0, null);
}

function partitionPatch(partition: number, remembered: string | null): SetPatch {
  return merge({
    metadata: { annotations: { [PAUSED_PARTITION]: remembered } },
    spec: { updateStrategy: { rollingUpdate: { partition } } },
  });
}

type Value = Json | undefined;

/**
 * Returns the template `wanted`, without adding defaults to the parts that do not change. `written`
 * is the stored template, and `filled` is `written` with defaults. Wherever `wanted` equals
 * `filled`, the value from `written` is kept. Writing the defaults would make us their field
 * manager, and the next server-side apply of the manifest could conflict.
 */
function asWritten(wanted: Value, written: Value, filled: Value): Value {
  if (wanted === undefined || filled === undefined) return wanted;
  if (jsonEqual(wanted, filled)) return written;
  if (Array.isArray(wanted) && Array.isArray(written) && Array.isArray(filled)) {
    return wanted.map((item, index) => {
      const at = counterpartOf(item, index, filled);
      return asWritten(item, written[at], filled[at]) ?? item;
    });
  }
  if (!isJsonObject(wanted) || !isJsonObject(written) || !isJsonObject(filled)) return wanted;
  // Keep the empty values that the stored template has. Applying defaults has dropped them from
  // both `filled` and `wanted`.
  const dropped = Object.entries(written).filter(([key]) => !(key in filled || key in wanted));
  const members = Object.entries(wanted).flatMap(([key, value]) => {
    const member = asWritten(value, written[key], filled[key]);
    return member === undefined ? [] : [[key, member] as const];
  });
  return Object.fromEntries([...dropped, ...members]);
}

/**
 * Finds the index in `list` that corresponds to `item`: that of an equal item, or else of the item
 * with the same name. An item without a name keeps its own index.
 */
function counterpartOf(item: Json, index: number, list: readonly Json[]): number {
  const same = list.findIndex((other) => jsonEqual(other, item));
  if (same >= 0) return same;
  const name = isJsonObject(item) ? item['name'] : undefined;
  if (name === undefined) return index;
  return list.findIndex((other) => isJsonObject(other) && other['name'] === name);
}
