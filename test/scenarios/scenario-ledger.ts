// Puts a ledger around each command of a scenario that can write to volumes. Scenarios share their
// cluster, so each counts the volumes of its own namespaces, and the hand-written ones of its name.
import { AsyncLocalStorage } from 'node:async_hooks';
import { persistentVolumeClaims, persistentVolumes } from '../../src/core/api/resources.ts';
import { backedUpFiles } from '../support/ledger/backed-up-files.ts';
import { filesIn, isSafe, DataLedger, type CountedFiles } from '../support/ledger/data-ledger.ts';
import type { Cluster } from './cluster.ts';
import { resticVariables } from './restic-storage.ts';

const WRITING_COMMANDS = ['backup', 'restore', 'move', 'reassign'];
/** Where a restore unpacks. The next command may remove what a killed one has left there. */
const STAGING = /^\.ordinal-restore/;

export interface Counted {
  /** The start of the names of its namespaces and of its hand-written volumes. */
  readonly name: string;
  readonly clusters: readonly Cluster[];
  readonly location: string;
  /** The files that the application itself changes. */
  readonly changing: RegExp | undefined;
}

const current = new AsyncLocalStorage<Counted | undefined>();

export const withLedger = <T>(scenario: Counted, run: () => Promise<T>) =>
  current.run(scenario, run);

/** For a test in which the database itself is asked for each write. */
export const withoutLedger = <T>(run: () => Promise<T>) => current.run(undefined, run);

export const countCommand = <T>(args: readonly string[], run: () => Promise<T>) =>
  WRITING_COMMANDS.includes(args[0] ?? '')
    ? counted(`ordinal ${args.join(' ')}`, run, {
        source: args[0] === 'restore' ? args[1] : undefined,
      })
    : run();

interface Counting {
  /** Of a restore, which stores the replaced data there. */
  readonly source?: string | undefined;
  /** The paths of the files whose loss the test asks for. */
  readonly loses?: RegExp;
}

/**
 * Fails the test if `action` loses a file. It is for the work of controllers, and for a command
 * that is killed and repeated. The commands within it are counted as one.
 */
export async function counted<T>(
  what: string,
  action: () => Promise<T>,
  { source, loses }: Counting = {},
): Promise<T> {
  const scenario = current.getStore();
  if (!scenario) return await action();
  const { changing } = scenario;
  const location = source?.includes('/')
    ? source.replace(/\/(\d{8}T[^/]*)?$/, '')
    : scenario.location;
  const ledger = new DataLedger({
    volumes: () => volumesOf(scenario),
    backedUp: () => backedUpFiles(location, { ...process.env, ...resticVariables([location]) }),
  });
  ledger.declareLoss((_volume, path) =>
    [STAGING, changing, loses].some((pattern) => pattern?.test(path)),
  );
  await ledger.record();
  const [outcome] = await Promise.allSettled([withoutLedger(action)]);
  const missing = await ledger.missing();
  if (missing.length > 0) throw new Error(`the ledger misses ${missing.join(', ')} after ${what}`);
  if (outcome.status === 'rejected') throw outcome.reason;
  return outcome.value;
}

async function volumesOf({ name, clusters }: Counted): Promise<Map<string, CountedFiles>> {
  const found = new Map<string, CountedFiles>();
  for (const cluster of clusters) {
    const { client } = cluster.api;
    const volumes = await client.resource(persistentVolumes).list();
    const claims = await client.resource(persistentVolumeClaims).list();
    for (const volume of volumes.items) {
      const { metadata, spec } = volume;
      const isOurs = [metadata.name, spec?.claimRef?.namespace].some((one) =>
        one?.startsWith(name),
      );
      // The phase follows the deletion of the PVC only after a while.
      const uid = spec?.claimRef?.uid;
      const isReleased = uid && !claims.items.some((claim) => claim.metadata.uid === uid);
      const actual = isReleased ? { ...volume, status: { phase: 'Released' } } : volume;
      if (!isOurs || !isSafe(actual)) continue;
      const files = spec?.hostPath ? filesIn(spec.hostPath.path) : await cluster.filesOf(volume);
      found.set(`${cluster.context}/${metadata.name}`, files);
    }
  }
  return found;
}
