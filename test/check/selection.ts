// Selects the cases of the catalog that the options of run.mjs name.
import { APPLICATIONS, BUGS, type Application, type Bug } from './catalog.ts';

export interface Selection {
  readonly bugs: readonly string[];
  readonly applications: readonly string[];
  /** The directory of the real cluster, if the scenarios run there. */
  readonly realCluster?: string;
}

export function selectBugs({ bugs: names, realCluster }: Selection): Bug[] {
  const available = BUGS.filter((bug) => !realCluster || bug.onRealCluster);
  return byName(available, names);
}

export function selectApplications(selection: Selection): (Application & { name: string })[] {
  if (selection.realCluster) return [];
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
