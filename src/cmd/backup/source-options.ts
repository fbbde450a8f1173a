// Turns the flags of a restore or a verification into the options of its function.
import type { ClusterOptions } from '../../core/client/open-cluster.ts';
import { ordinalCommand } from '../../core/shell/printed-commands.ts';
import { partArguments, type BackupPart } from '../../tools/backup/retention/candidates.ts';
import type { OutputOption } from '../print-untrusted.ts';
import { progressLine } from '../progress-line.ts';
import { untilInterrupted, warn } from '../until-interrupted.ts';

export interface SourceOptions extends ClusterOptions, OutputOption {
  readonly timeout?: number;
  readonly minReady?: number;
  readonly identity?: readonly string[];
}

/** Writes this command again, for one backup in its source. */
export const sameCommandForBackup = (from: string) => (backup: string, part?: BackupPart) => {
  const words = process.argv.slice(2);
  const source = `${from.replace(/\/+$/, '')}/${backup}`;
  const at = words.indexOf(from, 1);
  const same = words.with(at, source);
  const kept = part?.only
    ? same.filter((word, index) => !isOfCluster(word, same[index - 1]))
    : same;
  return ordinalCommand(...kept, ...partArguments(part));
};

/** True for the arguments that select the namespaces of a whole cluster. */
const isOfCluster = (word: string, previous: string | undefined) =>
  /^(-A|--all-namespaces|--exclude-namespace(=.*)?)$/.test(word) ||
  previous === '--exclude-namespace';

export const backupReadOptionsOf = <Options extends SourceOptions>(
  from: string,
  set: string | undefined,
  options: Options,
) => ({
  ...options,
  from,
  set,
  typedNamespace: options.namespace,
  commandFor: sameCommandForBackup(from),
  identityFiles: options.identity,
  timeoutMs: options.timeout,
  minReadyMs: options.minReady,
  environment: process.env,
  signal: untilInterrupted(),
  warn,
  onProgress: progressLine(),
});
