// With `appendonly yes`, Redis loads only its append-only file. If a backup has just a dump, the
// server starts empty, and soon overwrites that dump.
import { titleOf, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { isSet } from '../../../core/api/ordinal/any-set.ts';
import { memberClaimParts } from '../../../core/api/ordinal/members.ts';
import { commandOf, quoted } from '../../../core/base/pure/command.ts';
import { asLoss, type Concern } from '../../../core/base/pure/concern.ts';
import { type Client } from '../../../core/client/client.ts';
import { abbreviatedList } from '../../../core/volume-copy/plan/tar-messages.ts';
import { knownObjectsOf } from '../../catalog/plan/data/known-objects.ts';
import { mustHaveFiles } from '../../catalog/plan/data/persistence.ts';
import { serversIn, serversOfPod, type Server } from '../../catalog/plan/data/servers.ts';
import { mountedClaimsOf, podWorkloadOf } from '../../catalog/plan/data/workload.ts';
import { REDIS } from '../../catalog/plan/databases/redis.ts';
import { readSettingObjects } from '../../members/setting-objects.ts';
import { type RestoredWorkload } from '../steps.ts';

const isLikeRedis = ({ database }: Server) => database.persistence === REDIS.persistence;

export async function checkIgnoredDump(
  client: Client,
  restored: RestoredWorkload,
): Promise<Concern[]> {
  const { object } = restored;
  const workload = podWorkloadOf(object);
  if (!serversOfPod(workload.pod).some(isLikeRedis)) return [];
  const settings = knownObjectsOf(await readSettingObjects(client, object));
  const concerns: Concern[] = [];
  for (const server of serversIn(workload, settings).filter(isLikeRedis)) {
    if (!mustHaveFiles(server)) continue;
    const claims = await claimsWithOnlyDump(restored, mountedClaimsOf(server));
    if (claims.length === 0) continue;
    const reason = `${server.database.name} in ${titleOf(object)} would start empty: it has appendonly yes, but the backup of PVC ${abbreviatedList(claims)} has a dump and no append-only file`;
    const pod = workload.members[0] ?? `${object.kind.toLowerCase()}/${nameOf(object)}`;
    const remedy = stepsFor(server, [pod, '-n', namespaceOf(object)]);
    const loss = asLoss('ignored-dump', reason, { object: titleOf(object), remedy });
    concerns.push(loss, { ...loss, severity: 'warning' });
  }
  return concerns;
}

/** The PVCs of one pod are judged together, because either file may have a PVC of its own. */
async function claimsWithOnlyDump(
  { object, claims, findFile }: RestoredWorkload,
  mounted: readonly string[],
): Promise<string[]> {
  const memberOf = (claim: string) =>
    isSet(object) ? memberClaimParts(claim, object)?.ordinal : undefined;
  const [withDump, withLog] = [new Set<string>(), new Set<string | undefined>()];
  for (const claim of claims.filter((name) => mounted.includes(name))) {
    const isLog = (path: string) => {
      if (path.endsWith('.rdb')) withDump.add(claim);
      return /\.(aof|manifest)$/.test(path);
    };
    if (await findFile(claim, isLog)) withLog.add(memberOf(claim));
  }
  return [...withDump].filter((claim) => !withLog.has(memberOf(claim)));
}

function stepsFor({ container, database }: Server, pod: readonly string[]): string {
  const client = `${database.name.toLowerCase()}-cli`;
  const cli = (...words: string[]) =>
    quoted(commandOf('kubectl', 'exec', ...pod, '-c', container.name, '--', client, ...words));
  return `set appendonly no in the manifest, apply it, and restore. Then run ${cli('CONFIG', 'SET', 'appendonly', 'yes')} for each pod, with your password if it needs one. When ${cli('INFO', 'persistence')} shows aof_rewrite_in_progress:0 and aof_rewrite_scheduled:0, set appendonly yes in the manifest again`;
}
