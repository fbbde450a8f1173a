// A replica of PostgreSQL, MySQL or MariaDB keeps the address of its primary in its volume, with a
// password. In a copy, it would replicate from the original.
import type { NetworkPolicy } from '../../../../core/api/generated/types.ts';
import { titleOf, nameOf, namespaceOf } from '../../../../core/api/meta/object.ts';
import { type AnySet, isSet } from '../../../../core/api/ordinal/any-set.ts';
import { quoted, quotedCommand } from '../../../../core/base/pure/command.ts';
import { asWarning, type Concern } from '../../../../core/base/pure/concern.ts';
import { membershipOf } from '../../../members/plan/membership.ts';
import { DNS_RULES } from '../isolated/isolation.ts';
import { isForCopy } from '../plan/decide-restore.ts';
import { refreshCommand } from '../request/restore-command.ts';
import { doubtOfReach } from './check-new-objects.ts';
import type { CheckedRestore } from './precaution.ts';

export async function replicasOfOriginal(restore: CheckedRestore): Promise<Concern[]> {
  const { decision, selected, refresh } = restore;
  const isIsolated = refresh ? refresh.isolation === 'complete' : restore.isIsolated;
  if (!isForCopy(decision) || isIsolated) return [];
  const concerns: Concern[] = [];
  const sets = selected.flatMap(({ wanted }) => wanted.map(({ object }) => object)).filter(isSet);
  for (const stored of sets) {
    const set =
      refresh?.workloads.filter(isSet).find((workload) => nameOf(workload) === nameOf(stored)) ??
      stored;
    const { primary } = membershipOf(stored, []);
    // The copy may run Patroni although the original does not.
    if (!primary || membershipOf(set, []).coordination) continue;
    const policy = policyFor(set, {
      isBesideOriginal: decision.from.namespace === namespaceOf(set) && decision.origin !== 'other',
    });
    if (await restore.exists(policy)) continue;
    const risk = `the replicas of ${titleOf(set)} may connect to the primary of the ${decision.isPromotion ? 'copy' : 'original'}, because ${primary.database} keeps its address in the data, as ${primary.setting}`;
    const remedy = `Point that setting at their own primary${decision.isPromotion ? '' : cutOffAdvice(restore, policy)}`;
    concerns.push(asWarning('replicas-of-original', risk, { object: titleOf(set), remedy }));
    if (!decision.isPromotion) concerns.push(...doubtOfReach(restore));
  }
  return concerns;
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
