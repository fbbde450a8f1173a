// `ordinal reset`. It is separate from load.ts because stopping a cluster needs much of the server,
// which the launcher of `ordinal up --from` must not contain.
import { resolve } from 'node:path';
import { discarded } from '../../core/volume-guard/plan/reason.ts';
import { readServerRecord } from '../host/directory/server-record.ts';
import { down } from '../host/lifecycle/down.ts';
import { openCheckpoint } from './checkpoint-file.ts';
import { replaceClusterData, unpackCheckpoint, type LoadOptions } from './load.ts';
import { localCluster } from './local-cluster.ts';
import { withStaging } from './staging.ts';

/**
 * Stops a cluster and replaces its data; `up` then starts it. Returns the file that was given to
 * `up --kubeconfig`, if any. Throws OrdinalError.
 */
export async function resetCluster(
  file: string,
  { dataDir, warn }: LoadOptions,
): Promise<{ kubeconfig?: string }> {
  const checkpoint = openCheckpoint(resolve(file));
  const directory = localCluster(dataDir, 'reset');
  const { kubeconfig = directory.kubeconfig } = readServerRecord(directory)?.record ?? {};
  await withStaging(directory, async (staging) => {
    await unpackCheckpoint(checkpoint, { directory, staging, warn });
    await down({ dataDir, now: true, wipe: false, isRestart: true });
    const replaced = discarded(directory, { is: 'asked', by: 'ordinal reset' });
    await replaceClusterData(checkpoint, { directory: replaced, staging }, () => {});
  });
  return kubeconfig === directory.kubeconfig ? {} : { kubeconfig };
}
