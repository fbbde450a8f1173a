// A replica of PostgreSQL, MySQL or MariaDB keeps the address of its primary in its volume, with a
// password. In a copy, it would replicate from the original.
import type { NetworkPolicy } from '../../../../core/api/generated/types.ts';
import { controllerOf, titleOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { OrdinalError } from '../../../../core/base/errors.ts';
import { quoted, quotedCommand } from '../../../../core/base/pure/command.ts';
import { asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import { hasReplicaSettings } from '../../../members/plan/companions.ts';
import { membershipOf } from '../../../members/plan/membership.ts';
import { readSettingObjects } from '../../../members/setting-objects.ts';
import { mayReachCluster, withAssumption } from '../copies/may-reach-cluster.ts';
import {
  primarySettingOf,
  readStoredPrimaries,
  type CopyWithData,
  type StoredPrimaries,
} from '../copies/stored-primaries.ts';
import { DNS_RULES } from '../isolated/isolation.ts';
import { isForCopy } from '../plan/decide-restore.ts';
import { isolatedCopyCommand, refreshCommand } from '../request/restore-command.ts';
import { doubtOfReach } from './check-new-objects.ts';
import type { CheckedRestore } from './precaution.ts';

/** Throws OrdinalError `ORD_RESTORE_REACH`. */
export async function replicasOfOriginal(restore: CheckedRestore): Promise<Concern[]> {
  const { decision, refresh } = restore;
  const isIsolated = refresh ? refresh.isolation === 'complete' : restore.isIsolated;
  if (!isForCopy(decision) || isIsolated) return [];
  const concerns: Concern[] = [];
  for (const copy of await copiesWithData(restore)) {
    const { set, original } = copy;
    const primary = primarySettingOf(copy);
    if (!primary) continue;
    const isBesideOriginal =
      decision.from.namespace === namespaceOf(set) && decision.origin !== 'other';
    const policy = policyFor(set, { isBesideOriginal });
    if (await restore.exists(policy)) continue;
    const { hosts, tie } = await refuseFollowing(copy, { restore, policy });
    const mayHaveAddress = hosts ? hosts.length > 0 && isBesideOriginal : isReplica(original);
    if (!tie && !mayHaveAddress && !membershipOf(original.set, []).primary) continue;
    const risk = `the replicas of ${titleOf(set)} may connect to the primary of the ${decision.isPromotion ? 'copy' : 'original'}, because ${primary.database} keeps its address in the data, as ${primary.setting}`;
    const remedy = `Point that setting at their own primary${decision.isPromotion ? '' : cutOffAdvice(restore, policy)}`;
    concerns.push(asWarning('replicas-of-original', risk, { object: titleOf(set), remedy }));
    if (!decision.isPromotion) concerns.push(...doubtOfReach(restore));
  }
  return concerns;
}

const isReplica = ({ set, objects }: CopyWithData['original']) =>
  !controllerOf(set) && hasReplicaSettings(set, objects);

async function copiesWithData(restore: CheckedRestore): Promise<CopyWithData[]> {
  const { cluster, decision, selected, refresh } = restore;
  const copies: CopyWithData[] = [];
  for (const { backup, wanted } of selected) {
    const objects = wanted.map(({ object }) => object);
    for (const { object, original: stored } of wanted) {
      if (!isSet(object)) continue;
      const sets = refresh?.stored.filter(isSet) ?? [];
      const first = sets.find((one) => nameOf(one) === nameOf(object)) ?? sets[0] ?? stored;
      const original = {
        set: (first ?? object) as AnySet,
        objects: (refresh?.original ?? backup).objects,
        keepsNames: decision.keepsNames,
      };
      const live = refresh?.workloads.filter(isSet).find((one) => nameOf(one) === nameOf(object));
      const around = live ? await readSettingObjects(cluster.client, live) : objects;
      copies.push({ set: live ?? object, around, backup, wanted, original });
    }
  }
  return copies;
}

/** A promotion returns the data to the primary that it names, or gets a warning. */
async function refuseFollowing(
  copy: CopyWithData,
  { restore, policy }: { restore: CheckedRestore; policy: NetworkPolicy },
): Promise<StoredPrimaries> {
  const { cluster, decision, options, refresh, work } = restore;
  const primaries = await readStoredPrimaries(copy, work);
  const { tie } = primaries;
  if (!tie || decision.isPromotion || options.mayReachOriginal || refresh?.hasBegun)
    return primaries;
  const place = { origin: decision.origin, namespace: namespaceOf(copy.original.set) };
  const reach = await mayReachCluster(cluster.client, place);
  if (!reach) return { hosts: primaries.hosts };
  const message = `the copy would replicate from the original, so nothing was changed: ${withAssumption(tie, reach)}`;
  const namespace = namespaceOf(policy);
  const apply = quotedCommand('kubectl', 'apply', '-n', namespace, '-f', '-');
  const creation = refresh ? '' : `create namespace ${namespace} if it is missing, `;
  const action = `restore an isolated copy with ${quoted(isolatedCopyCommand(restore))}; or add --may-reach-original; or, if your cluster enforces NetworkPolicies, ${creation}pass this one to ${apply}, and run the command again: ${JSON.stringify(policy)}`;
  throw new OrdinalError('ORD_RESTORE_REACH', message, { action });
}

/** A NetworkPolicy may spare open connections, so the members have to start again. */
function cutOffAdvice(restore: CheckedRestore, policy: NetworkPolicy): string {
  const apply = quotedCommand('kubectl', 'apply', '-n', namespaceOf(policy), '-f', '-');
  return `. To cut the copy off, unless your network plugin leaves new pods open for seconds, pass this NetworkPolicy to ${apply}, and refresh the copy with ${quoted(refreshCommand(restore))}: ${JSON.stringify(policy)}`;
}

function policyFor(
  set: AnySet,
  { isBesideOriginal }: { isBesideOriginal: boolean },
): NetworkPolicy {
  const podSelector = set.spec?.selector ?? {};
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { namespace: namespaceOf(set), name: `${nameOf(set)}-cut-off` },
    spec: {
      podSelector,
      policyTypes: ['Egress'],
      egress: [{ to: [{ podSelector: isBesideOriginal ? podSelector : {} }] }, ...DNS_RULES],
    },
  };
}
