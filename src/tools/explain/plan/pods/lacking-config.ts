// Finds the Secrets, ConfigMaps and keys that a pod needs, and that are known to be missing.
import { requiredObjects } from '../../../../core/api/core/pod/required-objects.ts';
import type { PodSpec } from '../../../../core/api/generated/types.ts';
import { neededObjectKey, type ClusterFacts, type NeededObject } from '../facts.ts';

export const neededBy = (spec: PodSpec | undefined, namespace: string): NeededObject[] =>
  requiredObjects(spec).map((object) => ({ ...object, namespace }));

export interface Lack extends NeededObject {
  /** Absent if the whole object is missing. */
  readonly key?: string;
}

/** An object that could not be read counts as complete. */
export function lacksAmong(
  needed: readonly NeededObject[],
  { exists, keys }: Pick<ClusterFacts, 'exists' | 'keys'>,
): Lack[] {
  const lacks = needed.flatMap((object): Lack[] => {
    if (exists?.get(neededObjectKey(object)) === false) return [object];
    const present = keys?.get(neededObjectKey(object));
    const absent = object.keys?.filter((key) => present && !present.includes(key)) ?? [];
    return absent.map((key) => ({ ...object, key }));
  });
  return [...new Map(lacks.map((lack) => [lackText(lack), lack])).values()];
}

export const lackText = ({ kind, name, key }: Lack) =>
  `the ${kind} ${name} ${key === undefined ? 'does not exist' : `lacks the key ${key}`}`;
