// A set as it is named on the command line.
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { OrdinalError } from '../base/errors.ts';
import type { OpenCluster } from '../client/open-cluster.ts';
import { findCustomKind } from '../client/served-kinds.ts';

export interface SetName {
  /** `StatefulSet`, `OrdinalSet`, or that of `custom`. */
  readonly kind: string;
  /** It is no set, but has some by its operator. */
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
    'name one as sts/web, an object of an operator as cassandra/shop, or nothing for everything';
  throw new OrdinalError('ORD_BACKUP_WHAT', `"${word}" is no StatefulSet`, { action });
}

/** `shop/web`: tells its backups from those of others. */
export function setKeyOf({ custom, namespace, name }: SetName): string {
  return `${namespace}/${custom ? `${custom.singular}.` : ''}${name}`;
}
