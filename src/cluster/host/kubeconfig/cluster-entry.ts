// Ordinal's entry in the user's kubeconfig: one cluster, one user and one context of the same name.
// Works on parsed files; edit-yaml.ts does the same to their text.
import { X509Certificate } from 'node:crypto';
import { isLoopback } from '../../../core/api/meta/ip-address.ts';
import { isJsonObject } from '../../../core/api/meta/object.ts';

export interface ClusterEntry {
  readonly name: string;
  /** The cluster's fields in kubeconfig format. */
  readonly cluster: Readonly<Record<string, string>>;
  readonly user: Readonly<Record<string, string>>;
  /** A second name for the cluster entry, which the context refers to. */
  readonly alias?: string | undefined;
}

export type Kubeconfig = Record<string, unknown>;

/** The lists of a kubeconfig, with the field that their items have beside `name`. */
export const KUBECONFIG_LISTS = [
  ['clusters', 'cluster'],
  ['contexts', 'context'],
  ['users', 'user'],
] as const;

export type ListName = (typeof KUBECONFIG_LISTS)[number][0];

/** The fields of an item, undefined if there is none of that name. */
function fieldsOf(
  config: Kubeconfig,
  list: ListName,
  name: string,
): Readonly<Record<string, unknown>> | undefined {
  const items = config[list];
  const field = KUBECONFIG_LISTS.find(([known]) => known === list)?.[1] ?? '';
  const found = Array.isArray(items)
    ? (items as unknown[]).find((item) => isJsonObject(item) && item['name'] === name)
    : undefined;
  if (!isJsonObject(found)) return undefined;
  return isJsonObject(found[field]) ? found[field] : {};
}

/** Builds the list item for `entry`. An existing context keeps the fields that the user added. */
export function kubeconfigItemFor(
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
export function kubeconfigEntryOwner(
  config: Kubeconfig,
  { name, cluster }: ClusterEntry,
): 'none' | 'ours' | 'former' | 'foreign' {
  const fields = fieldsOf(config, 'clusters', name);
  if (!fields) {
    const isFree = KUBECONFIG_LISTS.every(([list]) => fieldsOf(config, list, name) === undefined);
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

/** Whether the kubeconfig has no content worth keeping. */
export function isBlank(config: Kubeconfig): boolean {
  const { apiVersion: _, kind: _kind, preferences = {}, ...rest } = config;
  const isEmpty = (value: unknown) =>
    value === undefined || value === null || value === '' || Object.keys(value).length === 0;
  return [preferences, ...Object.values(rest)].every(isEmpty);
}

/** Adds the entry, and makes it the current context if there is none. */
export function withEntry(config: Kubeconfig, entry: ClusterEntry, mayBeCurrent: boolean) {
  const changed = { ...config };
  for (const [list] of KUBECONFIG_LISTS) {
    const items = (config[list] ?? []) as readonly { name: string }[];
    const item = kubeconfigItemFor(config, list, entry);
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

/** Removes the items called `name`, and unsets the current context if it has that name. */
export function withoutEntry(config: Kubeconfig, name: string): Kubeconfig {
  const changed = { ...config };
  for (const [list] of KUBECONFIG_LISTS) {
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
