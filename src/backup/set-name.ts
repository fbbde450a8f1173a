// A set as it is named on the command line.
import type { ResourceDefinition } from '../api/resource-definition.ts';
import { OrdinalError } from '../base/errors.ts';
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
