// The current route, kept in the URL fragment so that back, forward and reload work.
import { signal } from '@preact/signals';
import type { Filter, Ref } from '../protocol.ts';

function read(): readonly string[] {
  try {
    return location.hash.replace(/^#\/?/, '').split('/').map(decodeURIComponent);
  } catch {
    return [''];
  }
}

/**
 * The segments of the current route, such as `['volumes']` or `['StatefulSet', 'shop', 'pg',
 * 'logs']`.
 */
export const currentRoute = signal(read());
addEventListener('hashchange', () => (currentRoute.value = read()));

/** What is typed into the search field. */
export const searchQuery = signal('');

const asked = new URLSearchParams(location.search);

/** A page keeps its context for as long as it is open, so no action can reach another cluster. */
export const chosenContext = asked.get('context');

export function chooseContext(context: string): void {
  location.assign(`?${new URLSearchParams({ context })}`);
}

/** Empty for all namespaces. */
export const chosenNamespace = signal(asked.get('namespace') ?? '');

export function chooseNamespace(namespace: string): void {
  chosenNamespace.value = namespace;
  if (namespace === '') asked.delete('namespace');
  else asked.set('namespace', namespace);
  history.replaceState(null, '', `?${asked}${location.hash}`);
  // Leaves a workload's page, which would not reflect the new namespace.
  if (currentRoute.value.length > 2) navigate('');
}

export const currentFilter = (): Filter => ({
  search: searchQuery.value,
  namespace: chosenNamespace.value,
});

export const linkTo = (...words: readonly string[]): string =>
  `#/${words.map(encodeURIComponent).join('/')}`;

export const routeOf = ({ kind, namespace, name }: Ref): string[] => [kind, namespace, name];

export const refOf = ({ kind, namespace, name }: Ref): Ref => ({ kind, namespace, name });

export function navigate(...words: readonly string[]): void {
  location.hash = linkTo(...words);
  currentRoute.value = read();
}
