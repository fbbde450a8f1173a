// The backups of a location, from `ordinal backup list`, and the running backups and restores.
import { commandOf } from '../../../core/base/pure/command.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { markedText } from '../../../core/base/pure/warning.ts';
import type { BackupRow } from '../action-protocol.ts';
import type { ActionTools } from '../actions/action-tools.ts';
import { locationArgument, subjectArguments } from '../actions/backup-job.ts';
import { captureCommands } from '../actions/capture-commands.ts';
import type { ClusterCache } from '../cluster/cluster-cache.ts';
import { sendOnChange, type Handlers } from './topic.ts';

/** The maximum number of listed backups. The page of a set lists only its own. */
const LISTED_MAX = 500;

/** An entry of `ordinal backup list --output json`. */
interface ListedBackup extends Pick<
  BackupRow,
  'name' | 'source' | 'contents' | 'bytes' | 'state' | 'verification'
> {
  readonly created?: string;
  readonly cluster?: string;
  readonly held: boolean;
  readonly archived?: boolean;
  readonly afterBreak: boolean;
  readonly leftOut: readonly { readonly what: string; readonly reason: string }[];
}

export const backupTopics = ({
  state,
  programs,
  jobs,
}: ActionTools): Handlers<'backups' | 'jobs'> => ({
  async backups({ location, namespace, set }, channel) {
    const subject = subjectArguments(set ?? { kind: '', name: '', namespace });
    const args = ['backup', 'list', locationArgument(location), ...subject, '--output=json'];
    const list = [commandOf('ordinal', ...args)];
    const { stdout, concerns, failure } = await captureCommands(programs, list, {
      signal: channel.signal,
    });
    const warnings = concerns.map(markedText);
    if (failure !== undefined) throw new Error([...warnings, failure].join('\n'));
    const { backups } = JSON.parse(stdout) as { backups: ListedBackup[] };
    const hasSeveralClusters = new Set(backups.flatMap(({ cluster }) => cluster ?? [])).size > 1;
    const newest = backups
      .toSorted((left, right) => (parseTime(right.created) ?? 0) - (parseTime(left.created) ?? 0))
      .slice(0, LISTED_MAX);
    await state.cache.synced(channel.signal);
    await sendOnChange(state, channel, () => ({
      rows: newest.map((backup) => rowOf(backup, state.cache, hasSeveralClusters)),
      total: backups.length,
      warnings: warnings.join('\n'),
    }));
  },
  jobs(_, channel) {
    channel.onInput(({ cancel, dismiss }) => {
      if (cancel !== undefined) jobs.cancel(cancel);
      if (dismiss !== undefined) jobs.dismiss(dismiss);
    });
    return sendOnChange(jobs, channel, () => jobs.list());
  },
});

function rowOf(backup: ListedBackup, cache: ClusterCache, namesCluster: boolean): BackupRow {
  const { name, source, contents, bytes, state, verification, leftOut } = backup;
  // The contents do not say which kind of set it is, and a restore takes either for the other.
  const [, namespace, setName] = /^([a-z0-9-]+)\/([a-z0-9-]+)$/.exec(contents ?? '') ?? [];
  const sets =
    namespace && setName
      ? ['StatefulSet', 'OrdinalSet'].map((kind) => ({ kind, namespace, name: setName }))
      : [];
  const live = sets.find((ref) => cache.find(ref));
  return {
    name,
    source,
    contents,
    bytes,
    state,
    verification,
    createdMs: parseTime(backup.created),
    remarks: [
      backup.afterBreak && 'after a break',
      backup.held && 'held',
      backup.archived === true && 'archived',
      namesCluster && backup.cluster !== undefined && `of cluster ${backup.cluster}`,
      ...leftOut.map(({ what, reason }) => `lacks ${what}: ${reason}`),
    ].filter((remark) => remark !== false),
    set: live ?? sets[0],
    isGone: live === undefined,
  };
}
