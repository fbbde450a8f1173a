// The user's place: the namespace in the URL's query, and the route with its details in the
// fragment, so that back, forward and reload return to it.
import { batch, computed, signal } from '@preact/signals';
import type { Filter, Ref } from '../protocol.ts';

/**
 * `shell` is `POD/CONTAINER`. `pod` is the selected one, to which the logs are limited too. `from`
 * is the first member of the page, and `find` is the search in the logs.
 */
export type Details = Partial<
  Record<'search' | 'pod' | 'container' | 'previous' | 'shell' | 'from' | 'find', string>
>;

const fragment = signal(location.hash);
const query = signal(location.search);
const path = computed(() => fragment.value.replace(/^#\/?/, '').split('?')[0] ?? '');

function readAddress(): void {
  batch(() => {
    fragment.value = location.hash;
    query.value = location.search;
  });
}

for (const name of ['hashchange', 'popstate']) addEventListener(name, readAddress);

/**
 * The segments of the current route, such as `['volumes']` or `['StatefulSet', 'shop', 'pg',
 * 'logs']`.
 */
export const currentRoute = computed((): readonly string[] => {
  try {
    return path.value.split('/').map(decodeURIComponent);
  } catch {
    return [''];
  }
});

export const currentDetails = computed((): Details =>
  Object.fromEntries(new URLSearchParams(fragment.value.split('?')[1])),
);

function queryText(values: Readonly<Record<string, string | undefined>>): string {
  const entries = Object.entries(values).flatMap(([name, value]) => (value ? [[name, value]] : []));
  return entries.length === 0 ? '' : `?${new URLSearchParams(entries)}`;
}

/** A link that keeps the present details, except for these changes. An empty value removes one. */
export const withDetails = (link: string, changes: Details = {}): string =>
  link + queryText({ ...currentDetails.value, ...changes });

/** Adds no entry to the history. */
export function changeDetails(changes: Details): void {
  fragment.value = withDetails(`#/${path.value}`, changes);
  history.replaceState(history.state, '', fragment.value);
}

/** What is typed into the search field. */
export const searchQuery = computed(() => currentDetails.value.search ?? '');

/** A page keeps its context for as long as it is open, so no action can reach another cluster. */
export const chosenContext = new URLSearchParams(location.search).get('context');

export function chooseContext(context: string): void {
  location.assign(`?${new URLSearchParams({ context })}`);
}

/** Empty for all namespaces. */
export const chosenNamespace = computed(
  () => new URLSearchParams(query.value).get('namespace') ?? '',
);

const addressIn = (namespace: string, hash: string) =>
  location.pathname + queryText({ context: chosenContext ?? '', namespace }) + hash;

export function chooseNamespace(namespace: string): void {
  // Leaves a workload's page, which would not reflect the new namespace.
  const hash = currentRoute.value.length > 2 ? linkTo('') : location.hash;
  history.pushState(null, '', addressIn(namespace, hash));
  readAddress();
}

/** The header must not name one namespace above a workload of another. */
export function followNamespace(namespace: string): void {
  if (['', namespace].includes(chosenNamespace.value)) return;
  history.replaceState(history.state, '', addressIn(namespace, location.hash));
  readAddress();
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
  readAddress();
}
