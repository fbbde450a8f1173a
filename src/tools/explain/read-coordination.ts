// Reads what shows why no member of a set that elects its leader through the API becomes ready.
import type { Pod } from '../../core/api/generated/types.ts';
import { namespaceOf } from '../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../core/api/meta/status-error.ts';
import type { AnySet } from '../../core/api/ordinal/any-set.ts';
import type { ResourceDefinition } from '../../core/api/resource-definition.ts';
import { configMaps, endpoints } from '../../core/api/resources.ts';
import type { Client } from '../../core/client/client.ts';
import { listAll } from '../../core/client/list-all.ts';
import { unreadyPatroniOf } from './plan/databases/leftover-records.ts';
import { logKey, type ClusterFacts } from './plan/facts.ts';
import { readLog } from './read-logs.ts';

const SETS_MAX = 20;
const KINDS: readonly ResourceDefinition[] = [configMaps, endpoints];

export async function readCoordination(
  client: Client,
  { sets, pods }: { readonly sets: readonly AnySet[]; readonly pods: readonly Pod[] },
): Promise<ClusterFacts['coordination']> {
  const servers = sets.flatMap((set) => unreadyPatroniOf(set, pods) ?? []).slice(0, SETS_MAX);
  if (servers.length === 0) return undefined;
  const logs = servers.map(async (server) => {
    const text = await readLog(client, { ...server, previous: false });
    return [logKey(server.pod, server.container), text] as const;
  });
  const lists = [...new Set(servers.map(({ pod }) => namespaceOf(pod)))].flatMap((namespace) =>
    KINDS.map((kind) => listAll(client.resource(kind), { namespace }).catch(ignoring(isForbidden))),
  );
  const objects = (await Promise.all(lists)).flatMap((list) => list?.items ?? []);
  return { logs: new Map(await Promise.all(logs)), objects };
}
