// Lists the backups among which the user has to choose, by cluster and time. Pure.
import { commandOf, commandLine } from '../../../core/base/pure/command.ts';
import type { DescribedBackup } from '../format/backup-description.ts';
import { timeOfName, type ClusterIdentity } from '../format/backup-format.ts';
import { clusterLabels, clusterOriginOf } from '../format/cluster-id.ts';

/** A part of the backup of a cluster: one namespace, or all but some. */
export interface BackupPart {
  readonly only?: string;
  readonly except?: readonly string[];
}

/** Writes the command that was given, with the name of this backup added to its source. */
export type CommandForBackup = (backup: string, part?: BackupPart) => string;

export const partArguments = ({ only, except = [] }: BackupPart = {}) =>
  only ? [`namespace/${only}`] : except.map((pattern) => `--exclude-namespace=${pattern}`);

/** For the library, where no command was given. */
export const restoreCommandFor: CommandForBackup = (backup, part) =>
  commandLine(commandOf('ordinal', 'restore', `SOURCE/${backup}`, ...partArguments(part)));

interface Listing {
  readonly all: readonly DescribedBackup[];
  readonly here: ClusterIdentity;
  readonly commandFor?: CommandForBackup | undefined;
}

/** One line for each backup. Each line begins with a line break. */
export function candidateLines(names: readonly string[], listing: Listing): string {
  const { all, here, commandFor = restoreCommandFor } = listing;
  const labels = clusterLabels(all);
  const lineOf = (name: string) => {
    const { info } = all.find((backup) => backup.name === name) ?? {};
    const cluster = `cluster ${labels.get(name) ?? 'unknown'}`;
    const own = clusterOriginOf(info, here) === 'own' ? ' (this one)' : '';
    const time = new Date(Math.max(timeOfName(name), 0)).toISOString().replace(/\.\d+/, '');
    return `\n  ${cluster}${own}, ${time}: ${commandFor(name)}`;
  };
  return `${names.toSorted().map(lineOf).join('')}\n`;
}
