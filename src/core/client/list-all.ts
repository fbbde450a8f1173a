// Lists a whole collection, page by page.
import type { KubernetesList, KubernetesObject } from '../api/meta/object.ts';
import { isExpired } from '../api/meta/status-error.ts';
import type { ListOptions, ListSelection, ResourceClient } from './client.ts';

/** client-go's page size: keeps single replies of big collections small (API-512). */
const PAGE_SIZE = 500;

type WholeList<T> = { items: T[]; resourceVersion: string };

/** Readers that share a first page (`withSharedLists`) get one array, and index it once. */
const completed = new WeakMap<object, WholeList<KubernetesObject>>();

/**
 * Lists all objects of the selection in pages, and returns them with the list's resourceVersion. If
 * the continue token expires (410, API-515), it lists again without paging, as client-go's pager
 * does.
 */
export async function listAll<T extends KubernetesObject>(
  resources: ResourceClient<T>,
  selection: ListSelection,
  options: ListOptions = {},
): Promise<WholeList<T>> {
  const { resourceVersion, ...rest } = selection;
  const start = resourceVersion === '' || resourceVersion === undefined ? {} : { resourceVersion };
  const first = await resources.list({ ...rest, ...start, limit: PAGE_SIZE }, options);
  const whole = completed.get(first) ?? (await complete(resources, first, { rest, options }));
  completed.set(first, whole);
  return whole as WholeList<T>;
}

async function complete<T extends KubernetesObject>(
  resources: ResourceClient<T>,
  first: KubernetesList<T>,
  { rest, options }: { rest: ListSelection; options: ListOptions },
): Promise<WholeList<T>> {
  const items = [...first.items];
  let page = first;
  while (page.metadata.continue) {
    const next = { ...rest, limit: PAGE_SIZE, continue: page.metadata.continue };
    try {
      page = await resources.list(next, options);
    } catch (error) {
      if (!isExpired(error)) throw error;
      const whole = await resources.list(rest, options);
      return { items: whole.items, resourceVersion: whole.metadata.resourceVersion ?? '' };
    }
    items.push(...page.items);
  }
  return { items, resourceVersion: first.metadata.resourceVersion ?? '' };
}
