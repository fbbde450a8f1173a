// The precautions for a database whose primary and replicas are different sets. A replica follows a
// restored primary only if it is not ahead, and the primary has all the log that it lacks.
import { helmReleaseOf } from '../../../../core/api/meta/helm-release.ts';
import {
  nameOf,
  namespaceOf,
  titleOf,
  type KubernetesObject,
} from '../../../../core/api/meta/object.ts';
import { ignoring, isForbidden } from '../../../../core/api/meta/status-error.ts';
import { isSet, type AnySet } from '../../../../core/api/ordinal/any-set.ts';
import { claimNames, isClaimOfSet, ordinalsOf } from '../../../../core/api/ordinal/members.ts';
import { services } from '../../../../core/api/resources.ts';
import { commandOf, quoted, quotedCommand } from '../../../../core/base/pure/command.ts';
import { asLoss, asNote, type Concern } from '../../../../core/base/pure/concern.ts';
import { listAll } from '../../../../core/client/list-all.ts';
import { cloneCommands, replaysLog } from '../../../members/plan/clone-replicas.ts';
import { replicationAmong } from '../../../members/plan/companions.ts';
import { readSettingObjects } from '../../../members/setting-objects.ts';
import { describeBackups } from '../../format/backup-description.ts';
import { clusterOriginOf } from '../../format/cluster-id.ts';
import { restoreArguments } from '../../plan/restore-record.ts';
import { openLocation } from '../../storage/open-location.ts';
import { listBlockingRestores } from '../../unfinished/read-unfinished.ts';
import { restoreRecordFor } from '../request/restore-command.ts';
import type { CheckedRestore } from './precaution.ts';

export async function replicasInOtherSets(restore: CheckedRestore): Promise<Concern[]> {
  const { sets, objects, restored } = await readSets(restore);
  const concerns: Concern[] = [];
  const earlier = new Set<AnySet>();
  for (const [primary, all] of replicationAmong(sets, objects)) {
    const replicas = all.filter((set) => cloneCommands(set).length > 0);
    for (const set of replicas.filter((one) => restored.includes(one))) earlier.add(set);
    const ahead = replicas.filter((set) => !restored.includes(set));
    const isReplaced = restore.replaced.some(({ object }) => object === primary);
    if (isReplaced && ahead.length > 0 && !(await hasBegun(restore, primary)))
      concerns.push(await lossOfReplicas(restore, primary, ahead));
  }
  return [...concerns, ...[...earlier].map(noteOnEarlierReplicas)];
}

/** The sets that replay a log as they will run, and those of them that get data. */
async function readSets({ cluster, decision, selected, live, replaced, exists }: CheckedRestore) {
  const { client } = cluster;
  if (decision.extent.of === 'missing') {
    const wanted = selected.flatMap((part) => part.wanted);
    const objects = wanted.map(({ object }) => object);
    const sets = objects.filter(isSet).filter((set) => replaysLog(set, objects));
    const restored: AnySet[] = [];
    for (const set of sets.length > 1 ? sets : []) {
      const claim = wanted.find(({ object, volume }) => volume && isOfSet(object, set))?.object;
      if (claim && !(await exists(claim))) restored.push(set);
    }
    return { sets, objects, restored };
  }
  const candidates = live.filter(isSet).filter((set) => replaysLog(set, []));
  const restored = candidates.filter((set) => replaced.some(({ object }) => object === set));
  if (candidates.length < 2 || restored.length === 0) return { sets: [], objects: [], restored };
  const near = { namespace: namespaceOf(restored[0]!) };
  const listed = await listAll(client.resource(services), near).catch(ignoring(isForbidden));
  const objects: KubernetesObject[] = [...(listed?.items ?? [])];
  for (const set of candidates) objects.push(...(await readSettingObjects(client, set)));
  return { sets: candidates.filter((set) => replaysLog(set, objects)), objects, restored };
}

const isOfSet = (claim: KubernetesObject, set: AnySet) =>
  namespaceOf(claim) === namespaceOf(set) && isClaimOfSet(set, nameOf(claim));

/** The user has agreed to an unfinished restore, which must be able to finish. */
async function hasBegun({ cluster, backup }: CheckedRestore, primary: AnySet) {
  return (await listBlockingRestores(cluster.client, namespaceOf(primary))).some(
    (one) => one.backup === backup.name && one.claimNames.some((n) => isClaimOfSet(primary, n)),
  );
}

const cloning = (sets: readonly AnySet[]) =>
  `let them clone the primary again with ${quoted(...sets.flatMap((set) => cloneCommands(set)))}, which deletes all files on their PVCs`;

async function lossOfReplicas(restore: CheckedRestore, primary: AnySet, ahead: readonly AnySet[]) {
  const replicas = `the replicas in ${ahead.map(titleOf).join(' and ')}`;
  const wider = await widerRestore(restore, [primary, ...ahead]);
  return asLoss(
    'replicas-ahead',
    `${replicas} would keep their newer data, and never follow ${titleOf(primary)} again`,
    {
      object: titleOf(primary),
      remedy: wider ?? `After the restore, ${cloning(ahead)}`,
      afterwards: `${replicas} are ahead of the restored primary, so ${cloning(ahead)}`,
    },
  );
}

function noteOnEarlierReplicas(set: AnySet): Concern {
  const why = ['why', `${set.kind.toLowerCase()}/${nameOf(set)}`, '-n', namespaceOf(set)];
  return asNote(
    'earlier-replicas',
    `the replicas in ${titleOf(set)} are from another moment than their primary, which may lack the log that they need. If ${quotedCommand('ordinal', ...why)} then reports that they do not follow it, ${cloning([set])}`,
    { object: titleOf(set) },
  );
}

/** Prefers the backup of this restore, and then the newest of the same cluster. */
async function widerRestore(restore: CheckedRestore, sets: readonly AnySet[]) {
  const { decision, backup, options, work } = restore;
  const { namespace = '' } = decision.from;
  if (decision.target?.name !== undefined) return undefined;
  const claims = sets.flatMap((set) => ordinalsOf(set).flatMap((one) => claimNames(set, one)));
  const { place, backup: named } = await openLocation(
    options.from,
    options.environment ?? {},
    work,
  );
  const names = named === undefined ? (await place.list()).toReversed() : [];
  let name: string | undefined;
  for (const candidate of new Set([backup.name, ...names])) {
    const [{ info } = {}] = await describeBackups(place, [candidate]);
    if (!info || clusterOriginOf(info, decision.from.cluster) === 'other') continue;
    const stored = (info.volumes ?? []).map(({ claim }) => claim);
    const has = (key: string) => stored.includes(key) && !info.claimsWithoutData?.includes(key);
    if (claims.every((claim) => has(`${namespace}/${claim}`))) {
      name = candidate;
      break;
    }
  }
  if (name === undefined) return undefined;
  const release = helmReleaseOf(sets[0]!);
  const isOfRelease = release !== undefined && sets.every((set) => helmReleaseOf(set) === release);
  const set = isOfRelease ? `release/${release}` : `namespace/${namespace}`;
  const record = restoreRecordFor({
    decision: { ...decision, extent: { of: 'all-data' } },
    backup: { ...backup, name },
    options: { ...options, set },
  });
  const command = commandOf('ordinal', ...restoreArguments(record, namespaceOf(sets[0]!)));
  return `Restore them together with ${quoted(command)}, which replaces all data of that ${isOfRelease ? 'release' : 'namespace'}`;
}
