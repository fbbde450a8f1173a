// The building blocks of column tables (API-801 … API-804).
import type { LabelSelector } from '../../../core/api/generated/types.ts';
import { age } from '../../../core/api/meta/duration.ts';
import { formatSelector, selectorFromObject } from '../../../core/api/meta/labels.ts';
import type { KubernetesObject } from '../../../core/api/meta/object.ts';

export type Cell = string | number | bigint | boolean | null;

/** Where a column's description comes from: the documentation of a field, or our own words. */
export type ColumnDescription = { readonly type: string; readonly field: string } | string;

export interface Column {
  readonly name: string;
  readonly type: string;
  /** `name` marks the column that kubectl prints as `kind/name`. */
  readonly format: string;
  /** A column with priority 0 is always shown, and the others only with `-o wide`. */
  readonly priority: number;
  readonly description: ColumnDescription;
}

/** Marks the row of a completed object (API-807). */
export interface RowCondition {
  readonly type: 'Completed';
  readonly status: 'True';
  readonly reason: string;
  readonly message: string;
}

/**
 * How the objects of one kind become rows. Objects may lack everything but metadata (bookmarks).
 */
export interface KindTable<T extends KubernetesObject = KubernetesObject> {
  readonly columns: readonly Column[];
  cells(object: T, nowMs: number): Cell[];
  conditions?(object: T): RowCondition[];
  /** Compares two rows, for kinds that are not sorted by name. */
  compare?(left: T, right: T): number;
}

export interface ColumnOptions {
  readonly type?: Column['type'];
  readonly wide?: boolean;
}

export const integer = { type: 'integer' } as const;
/** Shown with -o wide only. */
export const wide = { wide: true } as const;

/** A column of plain text, unless `options` say otherwise. */
export function column(
  name: string,
  description: ColumnDescription,
  { type = 'string', wide = false }: ColumnOptions = {},
): Column {
  return { name, type, format: '', priority: wide ? 1 : 0, description };
}

/** The documentation of a field: `field('PodSpec', 'nodeName')`. */
export const fieldDescription = (type: string, name: string): ColumnDescription => ({
  type,
  field: name,
});

export const nameColumn: Column = {
  ...column('Name', fieldDescription('ObjectMeta', 'name')),
  format: 'name',
};

export const ageColumn = column('Age', fieldDescription('ObjectMeta', 'creationTimestamp'));

/** The age of an object in words (API-808). */
export function ageOf(object: KubernetesObject, nowMs: number): string {
  return age(object.metadata.creationTimestamp, nowMs);
}

/** Names of a template's containers and their images. */
export const containerColumns: readonly Column[] = [
  column('Containers', 'Names of each container in the template.', { wide: true }),
  column('Images', 'Images referenced by each container in the template.', { wide: true }),
];

interface NamedImage {
  readonly name: string;
  readonly image?: string | undefined;
}

/** The cells of `containerColumns`. */
export function containerCells(given: readonly NamedImage[] | null | undefined): [string, string] {
  const containers = given ?? [];
  const names = containers.map(({ name }) => name);
  return [names.join(','), containers.map(({ image = '' }) => image).join(',')];
}

/** At most three items, then how many more there are (API-801). */
export function shortList(items: readonly string[], whenEmpty: string): string {
  if (items.length === 0) return whenEmpty;
  const shown = items.slice(0, 3).join(',');
  return items.length > 3 ? `${shown} + ${items.length - 3} more...` : shown;
}

/** The addresses of load balancers, each once, in order. */
export function loadBalancerAddresses(
  points: readonly { ip?: string | undefined; hostname?: string | undefined }[] = [],
): string[] {
  const addresses = points.map(({ ip, hostname }) => ip || hostname || '');
  return [...new Set(addresses)].filter((address) => address !== '').toSorted();
}

/** Formats a selector like `a=1,b in (2,3)`, or as `<none>` if it has no requirements. */
export function selectorText(selector: LabelSelector | null | undefined): string {
  return formatSelector(selectorFromObject(selector ?? undefined)) || '<none>';
}

/** Formats labels like `a=1,b=2`, sorted by key, or as `<none>` if there are none. */
export function formatLabels(labels: Readonly<Record<string, string>> = {}): string {
  const pairs = Object.entries(labels).map(([key, value]) => `${key}=${value}`);
  return pairs.length === 0 ? '<none>' : pairs.toSorted().join(',');
}
