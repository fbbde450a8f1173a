// Reads and watches objects, also in the form of the tables that the API server prints.
import type { Status } from '../../core/api/generated/types.ts';
import type { JsonObject } from '../../core/api/meta/object.ts';
import { StatusError } from '../../core/api/meta/status-error.ts';
import { resourcePath } from '../../core/api/resource-definition.ts';
import type { Client } from '../../core/client/client.ts';
import type { WatchHandler } from '../../core/client/transport.ts';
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
    page = (await transport.request({
      method: 'GET',
      path,
      query,
      accept: AS_TABLE,
    })) as unknown as Table;
    pages.push(page);
  } while (page.metadata.continue);
  return { ...page, rows: pages.flatMap(({ rows }) => rows ?? []) };
}

interface Watching {
  /** Empty to begin with the present objects. */
  readonly resourceVersion: string;
  readonly accept?: string;
  readonly onObject: (object: JsonObject) => void;
}

/** Resolves when the server ends the watch. */
export function watchSelection(
  { transport }: Client,
  { resource, namespace, name, labelSelector = '' }: Selection,
  { resourceVersion, onObject, ...format }: Watching,
): Promise<void> {
  const path = resourcePath(resource, { namespace });
  const fieldSelector = name === undefined ? '' : `metadata.name=${name}`;
  const query = { watch: 'true', resourceVersion, labelSelector, fieldSelector };
  return new Promise((resolve, reject) => {
    const handler: WatchHandler = {
      event: ({ type, object }) =>
        type === 'ERROR' ? reject(new StatusError(object as unknown as Status)) : onObject(object),
      end: (error) => (error ? reject(error) : resolve()),
    };
    transport.watch({ method: 'GET', path, query, ...format }, handler).catch(reject);
  });
}
