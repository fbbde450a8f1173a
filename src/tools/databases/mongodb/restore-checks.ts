// What the restore or the refresh of one of Ordinal's own MongoDBs asks the cluster first.
import { titleOf, isControlledBy, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { isNotFoundOrForbidden, ignoring } from '../../../core/api/meta/status-error.ts';
import { type AnySet } from '../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf } from '../../../core/api/ordinal/members.ts';
import { OrdinalError } from '../../../core/base/errors.ts';
import { quoted } from '../../../core/base/pure/command.ts';
import { type Client } from '../../../core/client/client.ts';
import { listPods } from '../../../core/client/list-pods.ts';
import { pollUntilDefined } from '../../../core/client/poll.ts';
import { timeoutOf, type OperationContext } from '../../../core/volume-copy/operation-context.ts';
import { memberOf } from '../../../core/volume-copy/plan/member.ts';
import { liveSet } from '../../members/live-set.ts';
import { owningDatabaseOf } from '../../members/plan/databases-of-set.ts';
import { patchCommand } from '../object-commands.ts';
import { type RefreshedSet } from '../steps.ts';
import { blockingPatch, blocksHosts, hostsOfMongodb, type MongoDB } from './blocked-hosts.ts';

/** The owner of a MongoDB's set. Undefined if it is gone, or the user may not read it. */
async function readMongodb(client: Client, set: AnySet) {
  const { apiVersion, name = '' } = owningDatabaseOf(set) ?? {};
  const path = `/apis/${apiVersion}/namespaces/${namespaceOf(set)}/mongodbs/${encodeURIComponent(name)}`;
  const reading = client.transport.request({ method: 'GET', path });
  return (await reading.catch(ignoring(isNotFoundOrForbidden))) as MongoDB | undefined;
}

export const UNKNOWN_TERM =
  'its last election term is unknown, so restart the clients that are still running: drivers refuse a primary with a lower term than they have seen';

export async function warnOfUnknownTerm(client: Client, set: AnySet, { warn }: OperationContext) {
  if ((await readMongodb(client, set))?.status?.highestTerm === undefined)
    warn(`MongoDB ${owningDatabaseOf(set)?.name}: ${UNKNOWN_TERM}`);
}

/** Throws OrdinalError `ORD_RESTORE_REACH`. */
export async function checkBlockedHosts(
  client: Client,
  { originals, live, again, mayReach, keepsNames }: RefreshedSet,
  work: OperationContext,
): Promise<void> {
  if (owningDatabaseOf(live)?.kind !== 'MongoDB' || mayReach || keepsNames) return;
  const hosts = hostsOfMongodb(nameOf(live), originals);
  const mongodb = await readMongodb(client, live);
  const spec = mongodb?.spec?.template?.spec ?? memberOf(live, 0).template.spec;
  if (!blocksHosts(spec, hosts)) {
    const owner = mongodb ?? { ...live, kind: 'MongoDB' };
    const message = `with the original's data, the members of ${titleOf(owner)} would connect to those of the original, so nothing was changed`;
    const steps = [patchCommand(owner, blockingPatch(mongodb ?? {}, hosts)), again];
    const action = `make the original's names unreachable for the copy, which restarts its members one at a time, and keep that in its manifest: ${quoted(...steps)}`;
    throw new OrdinalError('ORD_RESTORE_REACH', message, { action });
  }
  // A member that is stopped before its turn returns with its old template.
  const isRolledOut = async () => {
    const pods = (await listPods(client, namespaceOf(live))).filter((pod) =>
      isControlledBy(pod, live),
    );
    const set = (await liveSet(client, live)) ?? live;
    const isOutdated = (set.status?.updatedReplicas ?? 0) < runningOrdinalsOf(set).length;
    const hasEarlier = set.status?.currentRevision !== set.status?.updateRevision && isOutdated;
    const specs = [memberOf(set, 0).template.spec, ...pods.map((pod) => pod.spec)];
    return (!hasEarlier && specs.every((podSpec) => blocksHosts(podSpec, hosts))) || undefined;
  };
  if (await isRolledOut()) return;
  const what = `all members of ${titleOf(live)} have been updated`;
  work.warn(`waiting until ${what}`);
  await pollUntilDefined(isRolledOut, { what, signal: work.signal, timeoutMs: timeoutOf(work) });
}
