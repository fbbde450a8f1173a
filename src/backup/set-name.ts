// A set as it is named on the command line.
import { ignoring, isForbidden, isNotFound } from '../api/meta/status-error.ts';
import { ordinalSets, type AnySet } from '../api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { statefulSets } from '../api/resources.ts';
import { OrdinalError } from '../base/errors.ts';
import type { Client } from '../client/client.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { findCustomKind } from '../client/served-kinds.ts';

export interface SetName {
  /** `StatefulSet`, `OrdinalSet`, or that of `custom`. */
  readonly kind: string;
  /** Present for an object whose operator creates the sets. */
  readonly custom?: ResourceDefinition;
  readonly namespace: string;
  readonly name: string;
}

/** `sts/web`, `statefulset/web`, `web`, `oset/web` or `cassandra/shop`. */
export async function readSetName(
  word: string,
  { client, namespace }: OpenCluster,
): Promise<SetName> {
  const match = /^(?:([a-z][a-z0-9-]*)(\.[a-z0-9.-]+)?\/)?([a-z0-9][a-z0-9.-]*)$/.exec(word);
  const [, type = 'sts', group = '', name = ''] = match ?? [];
  if (name !== '' && /^(sts|statefulsets?)$/.test(type))
    return { kind: 'StatefulSet', namespace, name };
  if (name !== '' && /^(oset|ordinalsets?)$/.test(type))
    return { kind: 'OrdinalSet', namespace, name };
  const custom = name === '' ? undefined : await findCustomKind(client, type + group);
  if (custom) return { kind: custom.kind, custom, namespace, name };
  const action =
    "name a set as sts/web or oset/web, or an operator's object as mongodb/shop; its CRD must be installed";
  const message = `"${word}" is neither a set nor an object of a custom kind that this cluster serves`;
  throw new OrdinalError('ORD_BACKUP_WHAT', message, { action });
}

/** `shop/web`: tells its backups from those of others. */
export function setKeyOf({ custom, namespace, name }: SetName): string {
  return `${namespace}/${custom ? `${custom.singular}.` : ''}${name}`;
}

/** The same set before or after `ordinal adopt`. An operator's object has no such name. */
export function withOtherKind(set: SetName): SetName | undefined {
  if (set.custom) return undefined;
  return { ...set, kind: set.kind === 'StatefulSet' ? 'OrdinalSet' : 'StatefulSet' };
}

/** The next step for a user who has named this set with the wrong kind. */
export function kindHint({ kind, name }: SetName): string {
  const [article, short] = kind === 'OrdinalSet' ? ['an', 'oset'] : ['a', 'sts'];
  return `${article} ${kind} has this name; specify ${short}/${name}`;
}

/** The hint, if the cluster has the set with the other kind. */
export async function otherKindHint(client: Client, set: SetName): Promise<string | undefined> {
  const other = withOtherKind(set);
  if (!other) return undefined;
  const resource: ResourceDefinition<AnySet> =
    other.kind === 'OrdinalSet' ? ordinalSets : statefulSets;
  const isHidden = (error: unknown) => isNotFound(error) || isForbidden(error);
  const { namespace, name } = set;
  const found = await client.resource(resource).get({ namespace, name }).catch(ignoring(isHidden));
  return found && kindHint(other);
}
