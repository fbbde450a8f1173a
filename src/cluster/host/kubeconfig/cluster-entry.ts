// What we add to a kubeconfig of the user, and what of it is ours: one cluster, one user and one
// context of the same name. Works on parsed files; edit-yaml.ts does the same to their text.
import { X509Certificate } from 'node:crypto';
import { isLoopback } from '../../../core/api/meta/ip-address.ts';
import { isJsonObject } from '../../../core/api/meta/object.ts';

export interface ClusterEntry {
  readonly name: string;
  /** The fields as a kubeconfig has them. */
  readonly cluster: Readonly<Record<string, string>>;
  readonly user: Readonly<Record<string, string>>;
  /** Another entry, of the same cluster, that the context names as its cluster. */
  readonly alias?: string | undefined;
}

export type Kubeconfig = Record<string, unknown>;

/** The lists of a kubeconfig, with the field that their items have beside `name`. */
export const LISTS = [
  ['clusters', 'cluster'],
  ['contexts', 'context'],
  ['users', 'user'],
] as const;

export type ListName = (typeof LISTS)[number][0];

/** The fields of an item, undefined if there is none of that name. */
function fieldsOf(
  config: Kubeconfig,
  list: ListName,
  name: string,
): Readonly<Record<string, unknown>> | undefined {
  const items = config[list];
  const field = LISTS.find(([known]) => known === list)?.[1] ?? '';
  const found = Array.isArray(items)
    ? (items as unknown[]).find((item) => isJsonObject(item) && item['name'] === name)
    : undefined;
  if (!isJsonObject(found)) return undefined;
  return isJsonObject(found[field]) ? found[field] : {};
}

/** The item of a list for `entry`. A context that is there keeps what the user added to it. */
export function itemFor(
  config: Kubeconfig,
  list: ListName,
  { name, cluster, user, alias = name }: ClusterEntry,
): Record<string, unknown> {
  const context = { ...fieldsOf(config, 'contexts', name), cluster: alias, user: name };
  if (list === 'clusters') return { cluster, name };
  return list === 'users' ? { name, user } : { context, name };
}

/**
 * Who owns the entries with this name: `none`, `ours` (this cluster, by its CA), `former` (a
 * deleted or different Ordinal cluster on this machine), or `foreign`.
 */
export function ownerOf(
  config: Kubeconfig,
  { name, cluster }: ClusterEntry,
): 'none' | 'ours' | 'former' | 'foreign' {
  const fields = fieldsOf(config, 'clusters', name);
  if (!fields) {
    const isFree = LISTS.every(([list]) => fieldsOf(config, list, name) === undefined);
    return isFree ? 'none' : 'foreign';
  }
  const authority = fields['certificate-authority-data'];
  if (authority !== undefined && authority === cluster['certificate-authority-data']) return 'ours';
  return isOrdinal(authority) && isLocalServer(fields['server']) ? 'former' : 'foreign';
}

function isOrdinal(authority: unknown): boolean {
  if (typeof authority !== 'string') return false;
  try {
    return new X509Certificate(Buffer.from(authority, 'base64')).subject === 'CN=ordinal-ca';
  } catch {
    return false;
  }
}

/** True if nothing is left in it that anybody could need. */
export function isBlank(config: Kubeconfig): boolean {
  const { apiVersion: _, kind: _kind, preferences = {}, ...rest } = config;
  const isEmpty = (value: unknown) =>
    value === undefined || value === null || value === '' || Object.keys(value).length === 0;
  return [preferences, ...Object.values(rest)].every(isEmpty);
}

/** With the entry, which becomes current if no other context is. */
export function withEntry(config: Kubeconfig, entry: ClusterEntry, mayBeCurrent: boolean) {
  const changed = { ...config };
  for (const [list] of LISTS) {
    const items = (config[list] ?? []) as readonly { name: string }[];
    const item = itemFor(config, list, entry);
    const isThere = items.some(({ name }) => name === entry.name);
    changed[list] = isThere
      ? items.map((other) => (other.name === entry.name ? item : other))
      : [...items, item];
  }
  if (mayBeCurrent && isEmptyText(config['current-context'])) {
    changed['current-context'] = entry.name;
  }
  return changed;
}

/** Without the items of `name`; it is no longer the current context. */
export function withoutEntry(config: Kubeconfig, name: string): Kubeconfig {
  const changed = { ...config };
  for (const [list] of LISTS) {
    const items = config[list];
    if (!Array.isArray(items)) continue;
    changed[list] = (items as { name: string }[]).filter((item) => item.name !== name);
  }
  if (config['current-context'] === name) changed['current-context'] = '';
  return changed;
}

export function isEmptyText(value: unknown): boolean {
  return value === undefined || value === null || value === '';
}

function isLocalServer(server: unknown): boolean {
  const isUrl = typeof server === 'string' && server.startsWith('https://') && URL.canParse(server);
  return isUrl && isLoopback(new URL(server).hostname);
}
