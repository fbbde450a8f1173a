// `ordinal down` by the user who called sudo to start the cluster: asks root's server to stop.
import { rmSync } from 'node:fs';
import { pods } from '../../../core/api/resources.ts';
import { sleep, monotonicMs, systemClock } from '../../../core/base/clock.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { isAlive } from '../../node/runtime/process-identity.ts';
import { openCluster } from '../connection/open-cluster.ts';
import type { DataDirectory } from '../directory/data-directory.ts';
import { readServerRecord, type ServerRecord } from '../directory/server-record.ts';
import { uninstallContexts } from './cluster-context.ts';
import { assertNotRootCluster } from './root-cluster.ts';
import { askToStop } from './stop-request.ts';

/** The shutdown timeout for the server, in addition to its pods' grace periods. */
const STOP_MS_MAX = 120_000;
const POLL_MS = 50;

/** Returns false if the cluster was not running. */
export async function stopRootCluster(
  directory: DataDirectory,
  { now, wipe }: { now: boolean; wipe: boolean },
): Promise<boolean> {
  const found = readServerRecord(directory);
  if (wipe) assertNotRootCluster(directory, 'down', '--wipe');
  if (found?.alive) await endServer(directory, found.record, now);
  await uninstallContexts(directory);
  rmSync(directory.root, { recursive: true, force: true });
  return found?.alive === true;
}

async function endServer(
  { kubeconfig }: DataDirectory,
  { process: server }: ServerRecord,
  now: boolean,
): Promise<void> {
  const { client } = openCluster({ kubeconfig });
  const { items } = await client.resource(pods).list();
  const graces = items.map(({ spec }) => spec?.terminationGracePeriodSeconds ?? 0);
  const graceMs = now ? 0 : Math.max(0, ...graces) * 1000;
  await askToStop(client, now);
  const endMs = monotonicMs(systemClock) + graceMs + STOP_MS_MAX;
  while (isAlive(server)) {
    if (monotonicMs(systemClock) > endMs) {
      const action = `kill it with \`sudo kill -9 ${server.pid}\``;
      throw new OrdinalError('ORD_STOP', `the server process ${server.pid} did not exit`, {
        action,
      });
    }
    await sleep(systemClock, POLL_MS);
  }
}
