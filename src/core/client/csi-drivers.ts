// Reads which CSI drivers a cluster has.
import { nameOf } from '../api/meta/object.ts';
import { ignoring, isNotFoundOrForbidden } from '../api/meta/status-error.ts';
import { csiDrivers, csiNodes } from '../api/other-resources.ts';
import type { Client } from './client.ts';
import { listAll } from './list-all.ts';

/**
 * Undefined if the user may not read them. Both sources are read, because a node pool that is
 * scaled to zero has no CSINodes, and some drivers have no CSIDriver.
 */
export async function readDriverNames(client: Client): Promise<string[] | undefined> {
  const unread = ignoring(isNotFoundOrForbidden);
  const declared = await listAll(client.resource(csiDrivers), {}).catch(unread);
  const onNodes = await listAll(client.resource(csiNodes), {}).catch(unread);
  const running = onNodes?.items.flatMap(({ spec }) => spec?.drivers ?? []).map(({ name }) => name);
  return declared && running && [...declared.items.map(nameOf), ...running];
}
