// Parses the object arguments of `ordinal why` and `ordinal watch`.
import { isObjectName, parseOneObject } from '../../core/api/meta/object-arguments.ts';
import { isNotFoundOrForbidden } from '../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { OrdinalError } from '../../core/base/errors.ts';
import type { Client } from '../../core/client/client.ts';
import { namesResource } from '../../core/client/object-words.ts';
import { findCustomKind } from '../../core/client/served-kinds.ts';
import { EXPLAINED_KINDS, type ExplainedKind } from '../../tools/explain/plan/explain-any.ts';
import type { WhyOptions } from '../../tools/explain/why.ts';

const KINDS = Object.keys(EXPLAINED_KINDS) as ExplainedKind[];

const isName = (name: string) => isObjectName(name) && !/^\.|\s/.test(name);

const kindNamed = (type: string) =>
  KINDS.find((kind) => namesResource(EXPLAINED_KINDS[kind], type.toLowerCase()));

/** A single word is returned as a string, to be resolved against the cluster. */
export function parseObjectArgument(words: readonly string[]): WhyOptions['object'] | string {
  if (words.length === 0) return undefined;
  if (words.length === 1 && isName(words[0]!)) return words[0];
  const { type = '', name = '' } = parseOneObject(...words) ?? {};
  const kind = kindNamed(type);
  if (kind && isName(name)) return { kind, name };
  const types = KINDS.map((one) => EXPLAINED_KINDS[one].shortNames[0] ?? one.toLowerCase());
  throw new OrdinalError(
    'ORD_WHY_WHAT',
    `"${words.join(' ')}" does not name an object that Ordinal can explain`,
    {
      action: `name one object as TYPE/NAME, such as sts/web; the types are ${[...types, 'ns'].join(', ')}`,
    },
  );
}

/**
 * Resolves arguments such as `cassandra/shop`, `cassandra shop` or `cassandras` to a custom
 * resource. Undefined if they name no custom kind.
 */
export async function customResourceOf(
  words: readonly string[],
  open: () => Client,
): Promise<WhyOptions['custom']> {
  const { type = words.join('/'), name } = parseOneObject(...words) ?? {};
  if (!isName(type) || kindNamed(type) || !isName(name ?? type)) return undefined;
  // If the cluster is unreachable, the word is treated as unknown.
  const resource = await (async () => findCustomKind(open(), type))().catch(() => undefined);
  // A single word means a kind only in its plural form, because a StatefulSet may well be called
  // `cassandra`.
  if (!resource || (name === undefined && type.split('.')[0] !== resource.resource))
    return undefined;
  return name === undefined ? { resource } : { resource, name };
}

/** False also if the kind is not served, or if the user may not read the object. */
export async function objectExists(
  client: Client,
  kind: ExplainedKind,
  { namespace, name }: { namespace: string; name: string },
): Promise<boolean> {
  const resource: ResourceDefinition = EXPLAINED_KINDS[kind];
  try {
    await client.resource(resource).get({ name, ...(resource.namespaced ? { namespace } : {}) });
    return true;
  } catch (error) {
    if (isNotFoundOrForbidden(error)) return false;
    throw error;
  }
}

/** Finds the object with this name, preferring sets. Otherwise treats the name as a kind. */
export async function findObject(
  client: Client,
  name: string,
  namespace: string,
): Promise<NonNullable<WhyOptions['object']>> {
  const isThere = (kind: ExplainedKind) => objectExists(client, kind, { namespace, name });
  if (await isThere('StatefulSet')) return { kind: 'StatefulSet', name };
  const all = kindNamed(name);
  if (all) return { kind: all };
  const there = await Promise.all(KINDS.map(isThere));
  return { kind: KINDS.find((_, index) => there[index]) ?? 'StatefulSet', name };
}
