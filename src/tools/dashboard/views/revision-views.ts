// The revisions of a set, with readable labels.
import { stringify } from 'yaml';
import type { ControllerRevision, PodTemplateSpec } from '../../../core/api/generated/types.ts';
import { nameOf } from '../../../core/api/meta/object.ts';
import type { AnySet } from '../../../core/api/ordinal/any-set.ts';
import { templateAtRevision } from '../../../core/workload/plan/revision-data.ts';
import { revisionHistoryOf } from '../../../statefulset/rollout/plan/rollout-changes.ts';
import type { ClusterFacts } from '../../explain/plan/facts.ts';
import type { RevisionMark, RevisionView } from '../protocol.ts';
import { updateRevisionOf } from './diagnosis.ts';

/** The oldest first. */
export function revisionsOf(set: AnySet, { revisions = [] }: ClusterFacts): ControllerRevision[] {
  return revisionHistoryOf(set, revisions);
}

/**
 * Labels by revision name: the image tag if it distinguishes the revisions, or else their number.
 */
export function revisionMarks(set: AnySet, facts: ClusterFacts): ReadonlyMap<string, RevisionMark> {
  const revisions = revisionsOf(set, facts);
  const tags = revisions.map((revision) => tagOf(templateAtRevision(set, revision)));
  const byTag = !tags.includes('') && new Set(tags).size === tags.length;
  return new Map(
    revisions.map((revision, at) => {
      const label = byTag ? (tags[at] ?? '') : `#${revision.revision}`;
      return [nameOf(revision), { label, isNew: nameOf(revision) === updateRevisionOf(set) }];
    }),
  );
}

const tagOf = ({ spec }: PodTemplateSpec) =>
  /:([^:/@]{1,16})$/.exec(spec?.containers[0]?.image ?? '')?.[1] ?? '';

export function revisionViews(set: AnySet, facts: ClusterFacts): RevisionView[] {
  const marks = revisionMarks(set, facts);
  return revisionsOf(set, facts).map((revision) => ({
    name: nameOf(revision),
    number: Number(revision.revision),
    ...(marks.get(nameOf(revision)) ?? { label: '', isNew: false }),
    yaml: comparableYamlOf(templateAtRevision(set, revision)),
  }));
}

/** YAML 1.1, as kubectl reads it: `yes` and `0777` get their quotes. */
const STYLE = { version: '1.1', aliasDuplicateObjects: false, lineWidth: 0 } as const;

export const yamlOf = (value: unknown): string => stringify(value, STYLE);

/** A set and its revisions store the same keys in different orders. */
export const comparableYamlOf = (value: unknown): string =>
  stringify(value, { ...STYLE, sortMapEntries: true });
