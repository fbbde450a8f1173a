// Which table shows which resource.
import type { KubernetesObject } from '../../../core/api/meta/object.ts';
import { nodeMetrics, podMetrics } from '../../../core/api/metrics/metrics-resources.ts';
import { storedVersionConversion } from '../../../core/api/other-forms.ts';
import type { ResourceDefinition } from '../../../core/api/resource-definition.ts';
import type { StoredVersionConversion } from '../../../core/api/stored-version-conversion.ts';
import { servedKind } from '../served-kinds.ts';
import { column, fieldDescription, nameColumn, type KindTable } from './column.ts';
import { customScaleTable, customTable } from './custom-table.ts';
import { nodeMetricsTable, podMetricsTable } from './metrics-tables.ts';
import { scaleTable } from './workload-tables.ts';

const ZERO_TIME = '0001-01-01T00:00:00Z';

/** For kinds without columns of their own. */
export const defaultTable: KindTable = {
  columns: [
    nameColumn,
    column('Created At', fieldDescription('ObjectMeta', 'creationTimestamp'), { type: 'date' }),
  ],
  cells: ({ metadata }) => [metadata.name ?? '', metadata.creationTimestamp ?? ZERO_TIME],
};

type AnyTable = KindTable<KubernetesObject>;

/** The tables of the metrics kinds, which are listed separately because they are not stored. */
const figures = new Map<ResourceDefinition, AnyTable>([
  [nodeMetrics, nodeMetricsTable as unknown as AnyTable],
  [podMetrics, podMetricsTable as unknown as AnyTable],
]);

/** Other versions of a kind use the table of its stored version. */
function formTable({ stored, toStored }: StoredVersionConversion): AnyTable {
  const table = kindTable(stored, '');
  return { ...table, cells: (object, nowMs) => table.cells(toStored(object), nowMs) };
}

/** The table of a resource, or of its scale. */
export function kindTable(definition: ResourceDefinition, subresource: string): AnyTable {
  const { custom } = definition;
  if (subresource === 'scale') {
    return custom ? customScaleTable : (scaleTable as unknown as AnyTable);
  }
  if (custom) return customTable(custom);
  const conversion = storedVersionConversion(definition);
  if (conversion) return formTable(conversion);
  return servedKind(definition)?.table ?? figures.get(definition) ?? defaultTable;
}
