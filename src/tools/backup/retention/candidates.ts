// Lists the backups among which the user has to choose, by cluster and time. Pure.
import { commandOf, commandLine } from '../../../core/base/pure/command.ts';
import type { DescribedBackup } from '../format/backup-description.ts';
import { timeOfName, type ClusterIdentity } from '../format/backup-format.ts';
import { clusterLabels, originOf } from '../format/cluster-id.ts';

/** Writes the command that was given, with the name of this backup added to its source. */
export type CommandForBackup = (backup: string) => string;

interface Listing {
  readonly all: readonly DescribedBackup[];
  readonly here: ClusterIdentity;
  readonly commandFor?: CommandForBackup | undefined;
}

/** One line for each backup. Each line begins with a line break. */
export function candidateLines(names: readonly string[], listing: Listing): string {
  const {
    all,
    here,
    commandFor = (name: string) => commandLine(commandOf('ordinal', 'restore', `SOURCE/${name}`)),
  } = listing;
  const labels = clusterLabels(all);
  const lineOf = (name: string) => {
    const { info } = all.find((one) => one.name === name) ?? {};
    const cluster = `cluster ${labels.get(name) ?? 'unknown'}`;
    const own = originOf(info, here) === 'own' ? ' (this one)' : '';
    const time = new Date(Math.max(timeOfName(name), 0)).toISOString().replace(/\.\d+/, '');
    return `\n  ${cluster}${own}, ${time}: ${commandFor(name)}`;
  };
  return `${names.toSorted().map(lineOf).join('')}\n`;
}
