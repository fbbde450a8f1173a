// What an entry or a note of a backup is about. Older backups say that only in words, and unknown
// words concern everything. Pure.
import { keyOf, type KubernetesObject } from '../../../core/api/meta/object.ts';
import type { LeftOutItem, LeftOutSubject } from './backup-format.ts';

const OF_OBJECT = /^(.*?) ?\b([A-Z]\w+) ([a-z0-9-]+)\/(\S+)( and its PVCs)?$/;
const OF_NAMESPACE = /^all objects of the namespace ([a-z0-9-]+)$/;
/**
 * `API keda.sh/v1`, `secrets`, `roles.rbac.authorization.k8s.io of shop` or `pods outside shop`.
 */
const OF_KIND = /^(?:API ([^/]+)\/\S+|([a-z0-9]+)(?:\.(\S+))?(?: of \S+| outside (\S+))?)$/;
const PARTS = new Map<string | undefined, NonNullable<LeftOutSubject['part']>>([
  ['volumes of', 'volumes'],
  ['excluded data of', 'excluded-data'],
  ['rollout of', 'rollout'],
]);

export const UNDONE_NOTE =
  'the update was undone, so the set will be restored with the template that its members run';

export const subjectOf = (item: LeftOutItem): LeftOutSubject =>
  item.subject ?? subjectInWords(item);

function subjectInWords({ what, reason }: LeftOutItem): LeftOutSubject {
  const [, api, resource, group = '', exceptIn] = OF_KIND.exec(what) ?? [];
  if (api) return { group: api };
  if (resource) return { group, resource, ...(exceptIn && { exceptIn }) };
  const [, whole] = OF_NAMESPACE.exec(what) ?? [];
  if (whole) return { namespace: whole };
  if (what.startsWith('Helm release ')) return { part: 'objects' };
  const [, words, kind, namespace, name, withClaims] = OF_OBJECT.exec(what) ?? [];
  if (!kind || !namespace || !name) return {};
  const part = withClaims ? 'claims' : reason === UNDONE_NOTE ? 'undone-rollout' : PARTS.get(words);
  const object = { namespace, kind: kind === 'PVC' ? 'PersistentVolumeClaim' : kind, name };
  return { ...object, ...(part && { part }) };
}

/** Whether the entry is about this part of the object. */
export function isAbout(item: LeftOutItem, part: LeftOutSubject['part'], object: KubernetesObject) {
  const { kind, namespace, name, ...rest } = subjectOf(item);
  return rest.part === part && kind === object.kind && `${namespace}/${name}` === keyOf(object);
}
