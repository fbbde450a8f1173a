// Which containers of a pod may have to save, and which of them need not although they cannot.
import { type PodSpec } from '../../../core/api/generated/types.ts';
import { databaseOf } from '../../catalog/plan/catalog.ts';
import {
  keepsWritesInMemory,
  mustHaveFiles,
  neverSaves,
} from '../../catalog/plan/data/persistence.ts';
import { serversOfPod, type Server } from '../../catalog/plan/data/servers.ts';
import { type SaveOutcome, type SaveRequest, type SaveResult } from '../save.ts';
import { asCache } from './decide-save.ts';
import { saveKeys } from './save-keys.ts';

/**
 * A script may start the server beside a Sentinel or a client, so each container of such an image
 * is looked at. Its processes show whether it has a server.
 */
export function redisContainersOf(spec: Partial<PodSpec> = {}): Server[] {
  const servers = serversOfPod(spec);
  const others = (spec.containers ?? []).flatMap((container): Server[] => {
    const database = databaseOf(container);
    const isServer = servers.some((server) => server.container === container);
    return database && !isServer ? [{ container, database, recognizedBy: 'image' }] : [];
  });
  return [...servers, ...others].filter(({ database }) => database.persistence);
}

/** Returns a result for each server, and throws only if the operation is aborted. */
export async function saveIfNeeded(request: SaveRequest): Promise<SaveResult[]> {
  const results: SaveResult[] = [];
  for (const { outcome, ...rest } of await saveKeys(request))
    results.push({
      ...rest,
      outcome: outcome.is === 'unasked' ? await excused(outcome, request) : outcome,
    });
  return results;
}

/** A server that cannot be asked needs no save if something else shows that. */
async function excused(
  outcome: SaveOutcome,
  { server, hasHook, hasFile }: SaveRequest,
): Promise<SaveOutcome> {
  const skipped = { is: 'skipped' } as const;
  // Other programs use the port, the directory and the image of Redis too.
  const isLikely = serversOfPod(server.workload.pod).some(
    ({ container, recognizedBy }) =>
      container === server.container && (recognizedBy === 'image' || recognizedBy === 'command'),
  );
  if (!isLikely && outcome.is === 'unasked' && outcome.isUnseen) return skipped;
  if (mustHaveFiles(server) || hasHook) return skipped;
  if (neverSaves(server)) return keepsWritesInMemory(server) ? asCache(true) : skipped;
  // The file stays on the volume after the option has been turned off.
  return !keepsWritesInMemory(server) && (await hasFile('*.aof')) ? skipped : outcome;
}
