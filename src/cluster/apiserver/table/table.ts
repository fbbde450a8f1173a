// Tables for `kubectl get` (API-801): columns per kind, one row an object.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { badRequest } from '../../../core/api/meta/status-error.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import { INITIAL_EVENTS_END } from '../api-request.ts';
import { partialMetadata } from '../partial-metadata.ts';
import { fieldDocumentation, loadTypeDocs, type TypeDocs } from '../type-docs.ts';
import type { Column, KindTable } from './column.ts';
import { kindTable, defaultTable } from './kind-tables.ts';

export type IncludeObject = 'Metadata' | 'Object' | 'None';

export interface TableRequest {
  readonly resource: ResourceDefinition;
  readonly subresource: string;
  /** Version of meta.k8s.io: `v1` or `v1beta1`. */
  readonly version: string;
  readonly includeObject: IncludeObject;
  /** If false, columnDefinitions is null, as in all watch events after the first (API-806). */
  readonly headers: boolean;
  readonly nowMs: number;
}

export type PrintTable = (
  objects: readonly KubernetesObject[],
  request: TableRequest & { metadata: object },
) => object;

/** The value of the includeObject parameter (API-801). Throws 400. */
export function parseIncludeObject(value: string | null): IncludeObject {
  if (value === null || value === '') return 'Metadata';
  if (value === 'Metadata' || value === 'Object' || value === 'None') return value;
  const why = `Invalid value: "${value}": must be 'Metadata', 'Object', 'None', or empty`;
  throw badRequest(`Unable to convert to Table as requested: includeObject: ${why}`);
}

/** The parts of OpenAPI descriptions that tables omit: enum values, and a sentence about roles. */
const FURTHER_WORDS =
  /(?<=must return an error\.) This field is immutable\.$|\n\nPossible enum values:[^]*$/;

function columnDefinition({ name, type, format, description, priority }: Column, docs: TypeDocs) {
  const text =
    typeof description === 'string'
      ? description
      : (fieldDocumentation(docs, description.type, description.field) ?? '').replace(
          FURTHER_WORDS,
          '',
        );
  return { name, type, format, description: text, priority };
}

function rowObject(object: KubernetesObject, { includeObject, version }: TableRequest) {
  // The bookmark that ends the initial events includes its metadata even with `includeObject=None`.
  if (includeObject === 'None' && !endsInitialEvents(object)) return null;
  return includeObject === 'Object' ? object : partialMetadata(object, version);
}

const endsInitialEvents = ({ metadata }: KubernetesObject) =>
  metadata.annotations?.[INITIAL_EVENTS_END] !== undefined;

function row(object: KubernetesObject, table: KindTable, request: TableRequest) {
  const conditions = table.conditions?.(object) ?? [];
  return {
    cells: table.cells(object, request.nowMs),
    ...(conditions.length > 0 ? { conditions } : {}),
    object: rowObject(object, request),
  };
}

/** As upstream, the default table has null instead of an empty list of rows. */
const hasRows = (objects: readonly unknown[], table: KindTable) =>
  objects.length > 0 || table !== defaultTable;

/** Loads the column descriptions, and returns the function that builds tables. */
export async function loadTables(): Promise<PrintTable> {
  const docs = await loadTypeDocs();
  return (objects, request) => {
    const table = kindTable(request.resource, request.subresource);
    const ordered = table.compare
      ? objects.toSorted((left, right) => table.compare?.(left, right) ?? 0)
      : objects;
    return {
      kind: 'Table',
      apiVersion: `meta.k8s.io/${request.version}`,
      metadata: request.metadata,
      columnDefinitions: request.headers
        ? table.columns.map((column) => columnDefinition(column, docs))
        : null,
      rows: hasRows(ordered, table) ? ordered.map((object) => row(object, table, request)) : null,
    };
  };
}
