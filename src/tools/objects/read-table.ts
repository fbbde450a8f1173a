// Reads objects in the form of the tables that the API server prints.
import { age } from '../../core/api/meta/duration.ts';
import { nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { resourcePath } from '../../core/api/resource-definition.ts';
import { systemClock } from '../../core/base/clock.ts';
import type { Client } from '../../core/client/client.ts';
import type { Table } from './plan/table-rows.ts';
import type { Selection } from './select-objects.ts';

export const AS_TABLE = 'application/json;as=Table;v=v1;g=meta.k8s.io';
/** That of kubectl. */
const PAGE_SIZE = '500';

export async function readTable({ transport }: Client, selection: Selection): Promise<Table> {
  const { resource, name, labelSelector = '' } = selection;
  const path = resourcePath(resource, selection);
  const pages: Table[] = [];
  let page: Table | undefined;
  do {
    const query = name
      ? {}
      : { labelSelector, limit: PAGE_SIZE, continue: page?.metadata.continue ?? '' };
    page = asTable(await transport.request({ method: 'GET', path, query, accept: AS_TABLE }));
    pages.push(page);
  } while (page.metadata.continue);
  return { ...page, rows: pages.flatMap(({ rows }) => rows ?? []) };
}

/** A server that prints no tables answers with the objects, of which kubectl shows name and age. */
export function asTable(answer: unknown): Table {
  const {
    kind,
    metadata,
    items = [answer],
  } = answer as Table & { kind?: string; items?: unknown[] | null };
  if (kind === 'Table') return answer as Table;
  const rows = ((items ?? []) as KubernetesObject[]).map((object) => ({
    cells: [nameOf(object), age(object.metadata.creationTimestamp, systemClock.now())],
    object,
  }));
  return { metadata, rows, columnDefinitions: [{ name: 'Name', format: 'name' }, { name: 'Age' }] };
}
