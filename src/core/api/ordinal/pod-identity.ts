// What the name and the labels of a pod say about it: its set, its ordinal and its revision.
import type { Pod } from '../generated/types.ts';
import { nameOf } from '../meta/object.ts';
import type { AnySet } from './any-set.ts';

/** SS-103: holds the name of the pod. */
export const POD_NAME_LABEL = 'statefulset.kubernetes.io/pod-name';

/** SS-104: holds the ordinal itself, not its position in the set. */
export const POD_INDEX_LABEL = 'apps.kubernetes.io/pod-index';

/** SS-105: holds the full name of the ControllerRevision. */
export const REVISION_LABEL = 'controller-revision-hash';

const ORDINAL_MAX = 2 ** 31 - 1;

/** Where the digits at the end of a pod name start; -1 if no dash comes before them (SS-114). */
function digitsStart(name: string): number {
  let start = name.length;
  while (start > 0 && isDigit(name.charCodeAt(start - 1))) start--;
  return start < name.length && start > 0 && name[start - 1] === '-' ? start : -1;
}

const isDigit = (code: number) => code >= 48 && code <= 57;

/**
 * Parent name and ordinal of a pod name; ordinal -1 and parent '' if it has not that form (SS-114,
 * SS-115).
 */
export function parsePodName(name: string): { parent: string; ordinal: number } {
  const start = digitsStart(name);
  if (start < 0) return { parent: '', ordinal: -1 };
  return { parent: name.slice(0, start - 1), ordinal: ordinalOfName(name) };
}

export function ordinalOf(pod: Pod): number {
  return ordinalOfName(nameOf(pod));
}

/** Like `parsePodName`, without making strings: it runs for every pod of every plan. */
function ordinalOfName(name: string): number {
  const start = digitsStart(name);
  if (start < 0) return -1;
  let ordinal = 0;
  for (let at = start; at < name.length; at++) {
    ordinal = ordinal * 10 + name.charCodeAt(at) - 48;
    if (ordinal > ORDINAL_MAX) return -1;
  }
  return ordinal;
}

/**
 * True if the pod's name is the set's name plus an ordinal. A member needs such a name in addition
 * to matching the selector (SS-116).
 */
export function isMemberOf(set: AnySet, pod: Pod): boolean {
  const name = nameOf(pod);
  const parent = nameOf(set);
  return digitsStart(name) === parent.length + 1 && name.startsWith(parent);
}

/** The revision that a pod was built from, the empty string if it has none. */
export function revisionOf(pod: Pod): string {
  return pod.metadata.labels?.[REVISION_LABEL] ?? '';
}

/** On a pod that the set has created beyond its replicas. */
export const EXTRA_ANNOTATION = 'apps.ordinal.dev/extra';

export const isSurgeMember = ({ metadata }: Pod) =>
  metadata.annotations?.[EXTRA_ANNOTATION] !== undefined;
