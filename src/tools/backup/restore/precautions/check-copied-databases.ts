// Refuses the refresh of a MongoDB, a Cassandra or a Patroni cluster that would contact its
// original, or would not come up with the data.
import { isClaim } from '../../../../core/api/meta/group-kind.ts';
import {
  controllerOf,
  isControlledBy,
  nameOf,
  namespaceOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../../core/api/meta/status-error.ts';
import { type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { runningOrdinalsOf } from '../../../../core/api/ordinal/members.ts';
import { endpoints } from '../../../../core/api/resources.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { commandOf, quoted, type Command } from '../../../../core/base/pure/command.ts';
import type { Client } from '../../../../core/client/client.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { listPods } from '../../../../core/client/list-pods.ts';
import { pollUntilDefined } from '../../../../core/client/poll.ts';
import {
  timeoutOf,
  type OperationContext,
} from '../../../../core/volume-copy/operation-context.ts';
import { memberOf } from '../../../../core/volume-copy/plan/member.ts';
import {
  blockingPatch,
  blocksHosts,
  hostsOfMongodb,
} from '../../../databases/mongodb/blocked-hosts.ts';
import { owningDatabaseOf } from '../../../members/plan/databases-of-set.ts';
import {
  isConfigurationRecord,
  runsPatroni,
  WITHOUT_DATABASE,
} from '../../../members/plan/patroni.ts';
import { subjectObjects } from '../../objects/named-objects.ts';
import { CLAIM_SUBJECT, type SetName } from '../../objects/set-name.ts';
import { titleOf } from '../../objects/stored-objects.ts';
import type { ReadBackup } from '../../read/read-backup.ts';
import { serversUsing } from '../copies/backup-for-copy.ts';
import { readMongodb } from '../in-place/check-own-databases.ts';
import { coordinationRecords } from '../in-place/coordination-records.ts';
import { liveSet } from '../live/live-set.ts';
import { storedSubject } from '../request/open-backup.ts';

interface CopiedDatabases {
  /** The backup and the subject for the copy. */
  readonly backup: ReadBackup;
  readonly set: SetName;
  /** The objects of the original's namespace, as the backup has them. */
  readonly originals: readonly KubernetesObject[];
  /** The members of the copy have the names that the data holds. */
  readonly keepsNames: boolean;
  /** All workloads in the namespace of the copy. */
  readonly workloads: readonly KubernetesObject[];
  /** The command of this refresh. */
  readonly again: Command;
  /** NetworkPolicies keep the copy from the original. */
  readonly isIsolated: boolean;
  readonly mayReach: boolean;
}

/** Throws OrdinalError `ORD_RESTORE_REACH` or `ORD_RESTORE_IN_PLACE`. */
export async function checkCopiedDatabases(
  client: Client,
  copy: CopiedDatabases,
  work: OperationContext,
): Promise<void> {
  const { backup, set: subject, workloads, isIsolated, mayReach } = copy;
  const claims = subjectObjects(backup.objects, storedSubject(backup, subject)).filter(isClaim);
  const users = serversUsing(claims.map(nameOf), workloads).map(({ object }) => object);
  for (const set of users.filter(isSet)) {
    const { kind } = owningDatabaseOf(set) ?? {};
    if (kind === 'MongoDB' && !mayReach && !copy.keepsNames)
      await checkMongodb(client, { ...copy, live: set }, work);
    if (kind === 'Cassandra' && !mayReach && !isIsolated) throw cassandraError(set, copy.again);
    if (runsPatroni(set) && subject.kind !== CLAIM_SUBJECT)
      await checkPatroni(client, { ...copy, live: set });
  }
}

type CopiedSet = CopiedDatabases & { readonly live: AnySet };

const kubectl = (verb: string, object: KubernetesObject, ...rest: string[]) =>
  commandOf(
    'kubectl',
    verb,
    `${object.kind.toLowerCase()}/${nameOf(object)}`,
    '-n',
    namespaceOf(object),
    ...rest,
  );

const patchCommand = (object: KubernetesObject, patch: object) =>
  kubectl('patch', object, '--type', 'merge', '-p', JSON.stringify(patch));

async function checkMongodb(
  client: Client,
  { originals, live, again }: CopiedSet,
  work: OperationContext,
): Promise<void> {
  const hosts = hostsOfMongodb(nameOf(live), originals);
  const mongodb = await readMongodb(client, live);
  const spec = mongodb?.spec?.template?.spec ?? memberOf(live, 0).template.spec;
  if (!blocksHosts(spec, hosts)) {
    const owner = mongodb ?? { ...live, kind: 'MongoDB' };
    const message = `with the original's data, the members of ${titleOf(owner)} would connect to those of the original, so nothing was changed`;
    const steps = [
      patchCommand(owner, blockingPatch(mongodb ?? { ...live, spec: {} }, hosts)),
      again,
    ];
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

function cassandraError(set: AnySet, again: Command): OrdinalError {
  const message = `with the original's data, the nodes of Cassandra ${namespaceOf(set)}/${owningDatabaseOf(set)?.name} would try to connect to those of the original, so nothing was changed`;
  const anyway = { ...again, args: [...again.args, '--may-reach-original'] };
  const action = `only a copy from --isolated makes no attempt. The original rejects these connections, because the copy has other TLS keys; to accept them, run ${quoted(anyway)}`;
  return new OrdinalError('ORD_RESTORE_REACH', message, { action });
}

async function checkPatroni(client: Client, { live, again }: CopiedSet): Promise<void> {
  if (runningOrdinalsOf(live).length === 0) return;
  if ((await coordinationRecords(client, [live])).some(isConfigurationRecord)) return;
  const labels = Object.entries(live.spec?.selector.matchLabels ?? {});
  const namespace = namespaceOf(live);
  const labelSelector = labels.map((label) => label.join('=')).join();
  const selected = ['-n', namespace, '-l', labelSelector];
  // Without its own configuration, the copy would take the original's from the data. That can make
  // writes wait for replicas that the copy lacks, or send its WAL to the original's archive.
  const state = await listAll(client.resource(endpoints), { namespace, labelSelector }).catch(
    ignoring(isForbidden),
  );
  const kept = state?.items.find(isConfigurationRecord);
  const exceptKept = kept ? ['--field-selector', `metadata.name!=${nameOf(kept)}`] : [];
  const retain = { spec: { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Retain' } } };
  const deletes = live.spec?.persistentVolumeClaimRetentionPolicy?.whenScaled === 'Delete';
  const scale = (count: number) => kubectl('scale', live, `--replicas=${count}`);
  const steps = [
    ...(deletes ? [patchCommand(live, retain)] : []),
    scale(0),
    commandOf('kubectl', 'wait', 'pods', ...selected, '--for=delete', '--timeout=10m'),
    commandOf('kubectl', 'delete', 'endpoints', ...selected, ...exceptKept),
    ...(kept ? [patchCommand(kept, WITHOUT_DATABASE)] : []),
    again,
    scale(live.spec?.replicas ?? 1),
  ];
  const message = `cannot refresh ${titleOf(live)}: Patroni has no state in its ConfigMaps, and state elsewhere would not fit the new data`;
  const action = controllerOf(live)
    ? 'delete the copy with its PVCs and Endpoints, and restore it without --in-place'
    : `stop the copy and delete its state first; if that is in etcd, Consul or ZooKeeper, delete the copy's keys there instead of Endpoints, except the key config: ${quoted(...steps)}`;
  throw new OrdinalError('ORD_RESTORE_IN_PLACE', message, { action });
}
