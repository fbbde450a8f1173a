// Finds the workloads for a search. An exact name wins, and then the workload of a pod's name.
import type { OverviewRow } from '../../protocol.ts';

type Row = Pick<OverviewRow, 'kind' | 'namespace' | 'name' | 'line'>;

/** What follows the name of a workload in the names of its pods. */
const POD_SUFFIXES: Readonly<Record<string, RegExp>> = {
  StatefulSet: /^-\d+$/,
  OrdinalSet: /^-\d+$/,
  Deployment: /^-[a-z0-9]{6,10}-[a-z0-9]{5}$/,
  DaemonSet: /^-[a-z0-9]{5}$/,
  Job: /^(-\d+)?-[a-z0-9]{5}$/,
  CronJob: /^-\d+-[a-z0-9]{5}$/,
};

const hasName = ({ namespace, name }: Row, word: string) =>
  word === name || word === `${namespace}/${name}`;

const hasPod = ({ kind, name }: Row, word: string) =>
  word.startsWith(name) && POD_SUFFIXES[kind]?.test(word.slice(name.length)) === true;

/**
 * Each word must be in the row's namespace and name, name its kind or one of its pods, or be in its
 * reason. A word that is a workload's name is looked for only in names.
 */
export function searchRows<T extends Row>(
  rows: readonly T[],
  text: string,
): { exact: T[]; others: readonly T[] } {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return { exact: [], others: rows };
  const names = words.filter((word) => rows.some((row) => hasName(row, word)));
  const matches = (row: T, word: string) =>
    `${row.namespace}/${row.name}`.includes(word) ||
    (!names.includes(word) &&
      (hasPod(row, word) || `${row.kind} ${row.line}`.toLowerCase().includes(word)));
  const found = rows.filter((row) => words.every((word) => matches(row, word)));
  const isExact = (row: T) =>
    words.some((word) => (names.length > 0 ? hasName : hasPod)(row, word));
  return { exact: found.filter(isExact), others: found.filter((row) => !isExact(row)) };
}
