// A set as it is named on the command line.
import { parseOneObject } from '../../../core/api/meta/object-arguments.ts';
import { ignoring, isNotFoundOrForbidden } from '../../../core/api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { statefulSets } from '../../../core/api/resources.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import type { Client } from '../../../core/client/client.ts';
import type { OpenCluster } from '../../../core/client/open-cluster.ts';
import { findCustomKind } from '../../../core/client/served-kinds.ts';
import type { SetName } from '../format/plan/subject.ts';

export type { SetName };

function splitSetWord(word: string) {
  const { type: typed = 'sts', name = word } = parseOneObject(word) ?? {};
  const [type = '', ...group] = typed.split('.');
  // A name becomes a part of a backup's name.
  const isValid = /^[a-z0-9][a-z0-9.-]*$/.test(name);
  return { type, group: ['', ...group].join('.'), name: isValid ? name : '' };
}

function parseSetName(word: string, namespace: string): SetName | undefined {
  const { type, name } = splitSetWord(word);
  if (name === '') return undefined;
  if (/^(sts|statefulsets?)$/.test(type)) return { kind: 'StatefulSet', namespace, name };
  return /^(oset|ordinalsets?)$/.test(type) ? { kind: 'OrdinalSet', namespace, name } : undefined;
}

/** `sts/web`, `statefulset/web`, `web`, `oset/web` or `cassandra/shop`. */
export async function readSetName(
  word: string,
  { client, namespace }: OpenCluster,
): Promise<SetName> {
  const set = parseSetName(word, namespace);
  if (set) return set;
  const { type, group, name } = splitSetWord(word);
  const custom = name === '' ? undefined : await findCustomKind(client, type + group);
  if (custom) return { kind: custom.kind, custom, namespace, name };
  const action =
    "name a set as sts/web or oset/web, or an operator's object as mongodb/shop; its CRD must be installed";
  const message = `"${word}" is neither a set nor an object of a custom kind that this cluster serves`;
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
}

/** A single PVC can only be restored, from the backup of something that contains it. */
export const CLAIM_SUBJECT = 'PersistentVolumeClaim';

/**
 * The subjects that can be backed up besides sets, with their command-line names. The first name is
 * used in the backup's name.
 */
const OTHER_SUBJECTS: Readonly<Record<string, readonly string[]>> = {
  Deployment: ['deployment', 'deployments', 'deploy'],
  'Helm release': ['release', 'helm'],
  Namespace: ['namespace', 'namespaces', 'ns'],
  [CLAIM_SUBJECT]: ['pvc', 'persistentvolumeclaim', 'persistentvolumeclaims'],
};

/** A set, `deploy/web`, `release/shop` or `namespace/shop`. */
export async function readBackupSubject(word: string, cluster: OpenCluster): Promise<SetName> {
  return parseNonSetSubject(word, cluster.namespace) ?? (await readSetName(word, cluster));
}

/** Like `readBackupSubject`, but undefined for a word that needs the cluster's discovery. */
export const parseBuiltInSubject = (word: string, namespace: string) =>
  parseNonSetSubject(word, namespace) ?? parseSetName(word, namespace);

/** Undefined for a set or an operator's object. */
export function parseNonSetSubject(word: string, namespace: string): SetName | undefined {
  const { type, group, name } = splitSetWord(word);
  if (name === '' || !['', '.apps'].includes(group)) return undefined;
  const [kind] = Object.entries(OTHER_SUBJECTS).find(([, words]) => words.includes(type)) ?? [];
  if (kind === undefined) return undefined;
  return { kind, namespace: kind === 'Namespace' ? name : namespace, name };
}

/** False for an operator's object, a Deployment, a Helm release and a namespace. */
export const isSetName = ({ kind, custom }: SetName) => !custom && !(kind in OTHER_SUBJECTS);

/** The key that identifies a set's backups, such as `shop/web`. */
export function setKeyOf({ kind, custom, namespace, name }: SetName): string {
  const type = custom?.singular ?? OTHER_SUBJECTS[kind]?.[0];
  return `${namespace}/${type ? `${type}.` : ''}${name}`;
}

/**
 * Swaps the kinds StatefulSet and OrdinalSet, to name the same set before or after `ordinal adopt`.
 * Undefined if the subject is not a set.
 */
export function withOtherSetKind(set: SetName): SetName | undefined {
  if (!isSetName(set)) return undefined;
  return { ...set, kind: set.kind === 'StatefulSet' ? 'OrdinalSet' : 'StatefulSet' };
}

/** The next step for a user who has named this set with the wrong kind. */
export function kindHint({ kind, name }: SetName): string {
  const [article, short] = kind === 'OrdinalSet' ? ['an', 'oset'] : ['a', 'sts'];
  return `${article} ${kind} has this name; specify ${short}/${name}`;
}

/**
 * Returns `kindHint` if the set exists with the other kind: as an OrdinalSet instead of a
 * StatefulSet, or the reverse.
 */
export async function otherKindHint(client: Client, set: SetName): Promise<string | undefined> {
  const other = withOtherSetKind(set);
  if (!other) return undefined;
  const resource: ResourceDefinition<AnySet> =
    other.kind === 'OrdinalSet' ? ordinalSets : statefulSets;
  const { namespace, name } = set;
  const found = await client
    .resource(resource)
    .get({ namespace, name })
    .catch(ignoring(isNotFoundOrForbidden));
  return found && kindHint(other);
}
