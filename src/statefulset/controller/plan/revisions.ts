// Revisions: a pod template as data, its hash and name, and which one is current (section 7 of the
// rules).
import { templateDefaults } from '../../../core/api/core/pod/pod-defaults.ts';
import type { ControllerRevision } from '../../../core/api/generated/types.ts';
import { matches, type Selector } from '../../../core/api/meta/labels.ts';
import {
  controllerOf,
  nameOf,
  namespaceOf,
  uidOf,
  type JsonObject,
} from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import {
  dataText,
  revisionHash,
  setAtRevision,
  templateData,
} from '../../../core/workload/plan/revision-data.ts';
import { keepsControlledObjects, ownerReferenceToSet } from './identity.ts';

/** SS-516: revisions are labelled with their hash. */
const HASH_LABEL = 'controller.kubernetes.io/hash';

/** OS-506: on an OrdinalSet during its conversion, the current revision of the StatefulSet. */
export const ADOPTED_REVISION = 'apps.ordinal.dev/adopted-revision';

const SET_PART_BYTES_MAX = 223;

/** The data of a revision: only the template, to be applied as a replacement (SS-511). */
export function revisionData(set: AnySet): JsonObject {
  return templateData(set.spec?.template);
}

/** SS-515: `web-5f4b46c5cc`, of bounded length. */
export function revisionName(set: AnySet, hash: string): string {
  return `${nameOf(set).slice(0, SET_PART_BYTES_MAX)}-${hash}`;
}

/** The revision that the set's template would be stored as (SS-511 … SS-517). */
export function buildRevision(
  set: AnySet,
  { revision, collisionCount }: { revision: number; collisionCount: number },
): ControllerRevision {
  const data = revisionData(set);
  const hash = revisionHash(dataText(data), collisionCount);
  const { annotations } = set.metadata;
  return {
    apiVersion: 'apps/v1',
    kind: 'ControllerRevision',
    metadata: {
      name: revisionName(set, hash),
      namespace: namespaceOf(set),
      labels: { ...set.spec?.template.metadata?.labels, [HASH_LABEL]: hash },
      ...(annotations ? { annotations } : {}),
      ownerReferences: [ownerReferenceToSet(set)],
    },
    data,
    revision,
  };
}

/** Whether the revision matches the selector, and is owned by the set or is an orphan (SS-518). */
export function isRevisionOfSet(
  set: AnySet,
  selector: Selector,
  revision: ControllerRevision,
): boolean {
  const controller = controllerOf(revision);
  if (controller && controller.uid !== uidOf(set)) return false;
  const isKept = controller !== undefined && keepsControlledObjects(set);
  return isKept || matches(selector, revision.metadata.labels);
}

/** What to do so that the update revision exists. */
export type RevisionDecision =
  | { type: 'use'; revision: ControllerRevision }
  | { type: 'raise'; revision: ControllerRevision; to: number }
  | { type: 'create'; candidate: ControllerRevision };

/** Whether applying the newest revision to the set reproduces this revision data (SS-522). */
export type RevisionEquivalenceTest = (
  set: AnySet,
  newest: ControllerRevision,
  text: string,
) => boolean;

/**
 * Decides how to obtain the update revision (SS-517, SS-520 … SS-524). `sorted` must be in the
 * order of `sortRevisions`.
 */
export const decideUpdateRevision = revisionDecider(reproducesRevisionData);

/** Builds the decision function with a given test for SS-522, such as a cached one. */
export function revisionDecider(rebuilds: RevisionEquivalenceTest) {
  return (
    set: AnySet,
    sorted: readonly ControllerRevision[],
    collisionCount: number,
  ): RevisionDecision => {
    const newest = sorted.at(-1);
    const next = Number(newest?.revision ?? 0) + 1;
    const candidate = buildRevision(set, { revision: next, collisionCount });
    const text = dataText(candidate.data);
    const equal = sorted.filter((revision) => dataText(revision.data) === text).at(-1);
    if (newest && equal === newest) return { type: 'use', revision: newest };
    if (equal) return { type: 'raise', revision: equal, to: next };
    if (newest && rebuilds(set, newest, text)) return { type: 'use', revision: newest };
    return { type: 'create', candidate };
  };
}

/**
 * SS-522: true if applying the newest revision to the set, and then the defaults, yields the
 * revision data `text`.
 */
export function reproducesRevisionData(
  set: AnySet,
  newest: ControllerRevision,
  text: string,
): boolean {
  const rebuilt = structuredClone(setAtRevision(set, newest));
  if (rebuilt.spec) templateDefaults(rebuilt.spec.template);
  return dataText(revisionData(rebuilt)) === text;
}

/** The listed revision named by the status; if there is none, the update revision (SS-527). */
export function currentRevisionOf(
  set: AnySet,
  sorted: readonly ControllerRevision[],
  update: ControllerRevision,
): ControllerRevision {
  const adopted = set.kind === 'OrdinalSet' && set.metadata.annotations?.[ADOPTED_REVISION];
  const name = set.status?.currentRevision ?? adopted;
  return sorted.find((revision) => nameOf(revision) === name) ?? update;
}

/** Revisions to delete, oldest first (SS-531, SS-532). */
export function revisionsToTruncate(
  set: AnySet,
  sorted: readonly ControllerRevision[],
  liveNames: ReadonlySet<string>,
): ControllerRevision[] {
  const limit = set.spec?.revisionHistoryLimit ?? 10;
  if (limit < 0) return [];
  const history = sorted.filter((revision) => !liveNames.has(nameOf(revision)));
  return history.slice(0, Math.max(history.length - limit, 0));
}
