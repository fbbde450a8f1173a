// `ordinal restore`: says what was made again.
import { restore, type RestoreOptions } from '../backup/restore.ts';
import type { ClusterOptions } from '../client/open-cluster.ts';
import { openCluster } from '../host/cluster/open-cluster.ts';
import { untilInterrupted, warn } from './until-interrupted.ts';

export interface RestoreCommandOptions
  extends
    ClusterOptions,
    Pick<RestoreOptions, 'newName' | 'newNamespace' | 'ordinal' | 'image' | 'ignorePlacement'> {
  readonly timeout?: number;
}

export async function restoreFrom(
  from: string,
  set: string | undefined,
  options: RestoreCommandOptions,
): Promise<void> {
  const work = { signal: untilInterrupted(), warn, environment: process.env };
  const { newName, newNamespace, ordinal, image, ignorePlacement, timeout: timeoutMs } = options;
  const wanted = { from, set, newName, newNamespace, ordinal, image, ignorePlacement, timeoutMs };
  const { backup, member, made, kept } = await restore(openCluster(options), {
    ...wanted,
    ...work,
  });
  const left = kept === 0 ? '' : `; ${kept} were there already and are as they were`;
  const what = member === undefined ? `${made} objects` : `the data of ${member}`;
  process.stdout.write(`restored ${what} of ${backup}${left}\n`);
}
