// Selects the cases of the catalog that the options of run.mjs name.
import { APPLICATIONS, BUGS, type Application, type Bug } from './catalog.ts';

export interface Selection {
  readonly bugs: readonly string[];
  readonly applications: readonly string[];
  readonly slice?: number;
  /** The directory of the real cluster, if the scenarios run there. */
  readonly realCluster?: string;
}

const BUGS_PER_SLICE = 2;

export function selectBugs({ bugs: names, slice, realCluster }: Selection): Bug[] {
  const available = BUGS.filter((bug) => !realCluster || bug.onRealCluster);
  const bugs = byName(available, names);
  if (slice === undefined) return bugs;
  const first = (slice * BUGS_PER_SLICE) % bugs.length;
  return [...bugs.slice(first), ...bugs.slice(0, first)].slice(0, BUGS_PER_SLICE);
}

export function selectApplications(selection: Selection): (Application & { name: string })[] {
  if (selection.slice !== undefined || selection.realCluster) return [];
  const available = Object.entries(APPLICATIONS).map(([name, rest]) => ({ name, ...rest }));
  return byName(available, selection.applications);
}

function byName<T extends { name: string }>(available: T[], names: readonly string[]): T[] {
  if (names.includes('all')) return available;
  return names.map((name) => {
    const found = available.find((item) => item.name === name);
    if (found) return found;
    const known = available.map((item) => item.name).join(', ');
    throw new Error(`There is no case "${name}". The cases are: ${known}.`);
  });
}
