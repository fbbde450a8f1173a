// `ordinal get`: prints objects as kubectl does.
import { canonicalJson } from '../../core/api/meta/canonical-json.ts';
import { jsonText, parseExact } from '../../core/api/meta/exact-json.ts';
import { nameOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { encodeYaml } from '../../core/archive/yaml-writer.ts';
import { systemClock as clock } from '../../core/base/clock.ts';
import { textTable } from '../../core/base/pure/text-table.ts';
import { terminalLine } from '../../core/base/terminal-text.ts';
import type { Client } from '../../core/client/client.ts';
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { tableRows, type Table, type TableLayout } from '../../tools/objects/plan/table-rows.ts';
import { AS_TABLE, asTable, readTable } from '../../tools/objects/read-table.ts';
import {
  argumentError,
  passingRefusalsTo,
  qualifiedKind,
  readObjects,
  readSelected,
  selectByArguments,
  type SelectedObject,
  type Selection,
  type SelectionOptions,
} from '../../tools/objects/select-objects.ts';
import { watchSelection } from '../../tools/objects/watch-selection.ts';
import { reachCluster } from '../reach-cluster.ts';
import { printNote, reportRefusal, write } from './output.ts';

type ObjectFormat = 'yaml' | 'json' | 'name';

export interface GetOptions extends ClusterOptions, SelectionOptions {
  readonly output?: ObjectFormat | 'wide';
  readonly watch?: boolean;
}

export async function get(words: readonly string[], options: GetOptions): Promise<void> {
  const cluster = await reachCluster(options);
  const { client } = cluster;
  const selections = await selectByArguments(cluster, words, options);
  const format = options.output === 'wide' ? undefined : options.output;
  if (!options.watch) {
    return await (format
      ? printObjects(client, selections, format)
      : printTables(client, selections, options));
  }
  const [only, other] = selections;
  if (!only || other)
    throw argumentError('-w follows only one type or one object', 'run one command for each');
  await (format ? watchObjects(client, only, format) : watchTable(client, only, options));
}

const layoutOf = (
  { resource }: Selection,
  { output, allNamespaces = false }: GetOptions,
): TableLayout => ({
  isWide: output === 'wide',
  showsNamespace: allNamespaces && resource.namespaced,
  namePrefix: '',
});

const printableRows = (table: Table, layout: TableLayout) =>
  tableRows(table, layout).map((row) => row.map(terminalLine));

async function printTables(client: Client, selections: readonly Selection[], options: GetOptions) {
  const isMixed = new Set(selections.map(({ resource }) => resource)).size > 1;
  const byKind = new Map<string, string[][]>();
  for (const selection of selections) {
    const table = await readTable(client, selection).catch(passingRefusalsTo(reportRefusal));
    if (!table?.rows?.length) continue;
    const kind = qualifiedKind(selection.resource);
    const rows = printableRows(table, {
      ...layoutOf(selection, options),
      namePrefix: isMixed ? `${kind}/` : '',
    });
    byKind.set(kind, byKind.get(kind)?.concat(rows.slice(1)) ?? rows);
  }
  await write([...byKind.values()].map((rows) => textTable(rows)).join('\n'));
  if (byKind.size > 0 || process.exitCode) return;
  const namespace = selections.find((selection) => selection.namespace !== '')?.namespace;
  printNote(namespace ? `No resources found in ${namespace} namespace.` : 'No resources found');
}

async function watchTable(client: Client, selection: Selection, options: GetOptions) {
  const first = await readTable(client, selection);
  const widths: number[] = [];
  const print = ({ rows }: Table) => {
    if (!rows?.length) return;
    const lines = printableRows({ ...first, rows }, layoutOf(selection, options));
    void write(textTable(widths.length === 0 ? lines : lines.slice(1), widths));
  };
  // The version of a single object may be too old for a watch, which then sends the object itself.
  const resourceVersion = selection.name ? '' : (first.metadata.resourceVersion ?? '');
  if (resourceVersion) print(first);
  const onObject = (table: object) => print(asTable(table));
  await watchSelection(client, selection, { resourceVersion, accept: AS_TABLE, onObject, clock });
}

function withoutManagedFields(object: KubernetesObject): KubernetesObject {
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata };
}

const documentText = (value: object, format: 'yaml' | 'json') =>
  format === 'yaml' ? encodeYaml(value) : `${jsonText(parseExact(canonicalJson(value)), 4)}\n`;

const objectText = ({ resource, object }: SelectedObject, format: ObjectFormat) =>
  format === 'name'
    ? `${qualifiedKind(resource)}/${terminalLine(nameOf(object))}\n`
    : documentText(withoutManagedFields(object), format);

async function printObjects(
  client: Client,
  selections: readonly Selection[],
  format: ObjectFormat,
) {
  const found = await readSelected(client, selections, reportRefusal);
  if (format === 'name' || (selections.length === 1 && selections[0]?.name)) {
    return await write(found.map((object) => objectText(object, format)).join(''));
  }
  const items = found.map(({ object }) => withoutManagedFields(object));
  await write(
    documentText(
      { apiVersion: 'v1', items, kind: 'List', metadata: { resourceVersion: '' } },
      format,
    ),
  );
}

async function watchObjects(client: Client, selection: Selection, format: ObjectFormat) {
  const { items, resourceVersion } = await readObjects(client, selection);
  let separator = '';
  const onObject = (object: object) => {
    void write(
      separator +
        objectText({ resource: selection.resource, object: object as KubernetesObject }, format),
    );
    if (format === 'yaml') separator = '---\n';
  };
  if (resourceVersion) for (const object of items) onObject(object);
  await watchSelection(client, selection, { resourceVersion, onObject, clock });
}
