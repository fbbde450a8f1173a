// The search of all pages. An exact name wins, and then the workload of a pod's name.
import type { Ref } from './ref.ts';

export interface Searchable extends Ref {
  /** The state or the reason that the row shows. */
  readonly line?: string;
  /** Other names that find the row, such as those of a volume's users. */
  readonly related?: string;
}

const SHORT_KINDS = new Map([
  ['sts', 'statefulset'],
  ['oset', 'ordinalset'],
  ['deploy', 'deployment'],
  ['ds', 'daemonset'],
  ['svc', 'service'],
  ['pvc', 'persistentvolumeclaim'],
  ['pv', 'persistentvolume'],
]);

const withFullKind = (word: string) =>
  word.replace(/^\w+(?=\/)/, (short) => SHORT_KINDS.get(short) ?? short);

/** What follows the name of a workload in the names of its pods. */
const POD_SUFFIXES: Readonly<Record<string, RegExp>> = {
  StatefulSet: /^-\d+$/,
  OrdinalSet: /^-\d+$/,
  Deployment: /^-[a-z0-9]{6,10}-[a-z0-9]{5}$/,
  DaemonSet: /^-[a-z0-9]{5}$/,
  Job: /^(-\d+)?-[a-z0-9]{5}$/,
  CronJob: /^-\d+-[a-z0-9]{5}$/,
};

/** The word without a namespace or a kind in front of it, if that fits the row. */
function nameIn({ kind, namespace }: Searchable, word: string): string {
  const [prefix = '', name] = word.split('/');
  const own = [namespace, ...(kind in POD_SUFFIXES ? ['pod'] : [])];
  const fits =
    own.includes(prefix) || `${kind.toLowerCase()}s`.startsWith(SHORT_KINDS.get(prefix) ?? prefix);
  return name !== undefined && fits ? name : word;
}

const hasName = (row: Searchable, word: string) => nameIn(row, word) === row.name;

function hasPod(row: Searchable, word: string): boolean {
  const pod = nameIn(row, word);
  return pod.startsWith(row.name) && !!POD_SUFFIXES[row.kind]?.test(pod.slice(row.name.length));
}

/**
 * Each word must be in the row's namespace or names, name its kind or one of its pods, or be in its
 * line. A word that is the name of a row is looked for only in names.
 */
export function searchRows<T extends Searchable>(
  rows: readonly T[],
  text: string,
): { exact: T[]; others: readonly T[] } {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  if (words.length === 0) return { exact: [], others: rows };
  const names = words.filter((word) => rows.some((row) => hasName(row, word)));
  const matches = (row: T, word: string) =>
    `${row.namespace}/${row.name}`.includes(word) ||
    `${row.name} ${row.related?.toLowerCase() ?? ''}`.includes(withFullKind(nameIn(row, word))) ||
    (!names.includes(word) &&
      (hasPod(row, word) || `${row.kind} ${row.line ?? ''}`.toLowerCase().includes(word)));
  const found = rows.filter((row) => words.every((word) => matches(row, word)));
  const isExact = (row: T) =>
    words.some((word) => (names.length > 0 ? hasName : hasPod)(row, word));
  return { exact: found.filter(isExact), others: found.filter((row) => !isExact(row)) };
}

/** For items that are no rows themselves. The exact matches come first. */
export function search<T>(items: readonly T[], text: string, rowOf: (item: T) => Searchable): T[] {
  const { exact, others } = searchRows(
    items.map((item) => ({ ...rowOf(item), item })),
    text,
  );
  return [...exact, ...others].map(({ item }) => item);
}
