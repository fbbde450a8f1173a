// Turns the API server's tables into the cells that kubectl prints.
import { jsonText } from '../../../core/api/meta/exact-json.ts';
import { namespaceOf, type Json, type KubernetesObject } from '../../../core/api/meta/object.ts';

export interface Table {
  /** In a watch, only the first table has them. */
  readonly columnDefinitions?:
    | readonly { name: string; format?: string; priority?: number }[]
    | null;
  readonly rows?: readonly { cells: readonly Json[]; object?: KubernetesObject | null }[] | null;
  readonly metadata: { readonly resourceVersion?: string; readonly continue?: string };
}

export interface TableLayout {
  readonly isWide: boolean;
  readonly showsNamespace: boolean;
  /** Such as `pod/`, where several kinds are printed. */
  readonly namePrefix: string;
}

const cellText = (cell: Json = null) =>
  typeof cell === 'string' ? cell : cell === null ? '' : jsonText(cell);

/** The first row is the head. */
export function tableRows({ columnDefinitions, rows }: Table, layout: TableLayout): string[][] {
  const columns = [...(columnDefinitions ?? []).entries()].filter(
    ([, { priority }]) => layout.isWide || !priority,
  );
  const withNamespace = (namespace: string, cells: string[]) =>
    layout.showsNamespace ? [namespace, ...cells] : cells;
  const head = columns.map(([, { name }]) => name.toUpperCase());
  const body = (rows ?? []).map(({ cells, object }) =>
    withNamespace(
      namespaceOf(object ?? {}),
      columns.map(
        ([at, { format }]) => `${format === 'name' ? layout.namePrefix : ''}${cellText(cells[at])}`,
      ),
    ),
  );
  return [withNamespace('NAMESPACE', head), ...body];
}
