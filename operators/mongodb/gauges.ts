// The metrics of a MongoDB, from what a reconciliation has observed anyway.
import { databaseGauges, type Condition } from 'ordinalset';
import { isHealthy, opTimeSeconds } from './member-report.ts';
import { desiredOrdinals, memberType, podName } from './names.ts';
import { primaryOf, type ObservedReplicaSet } from './observed-replica-set.ts';
import type { ReconcileOutcome } from './status.ts';

export function gaugesOf(
  { facts, snapshot, certificates }: ReconcileOutcome,
  conditions: readonly Condition[],
) {
  const members =
    facts && desiredOrdinals(facts.mongodb).map((ordinal) => memberHealth(facts, ordinal));
  return databaseGauges({
    conditions,
    members,
    snapshot,
    certificateExpiresMs: certificates?.served?.expiresMs,
    certificates: certificates?.served && [certificates.served],
  });
}

function memberHealth(facts: ObservedReplicaSet, ordinal: number) {
  const { mongodb, reports } = facts;
  const { state = 'DOWN', lastWrite } = reports.get(ordinal) ?? {};
  const latest = primaryOf(facts)?.lastWrite;
  const delaySeconds = memberType(ordinal) === 'delayed' ? mongodb.spec.delaySeconds : 0;
  const lagSeconds =
    latest &&
    lastWrite &&
    Math.max(0, opTimeSeconds(latest) - opTimeSeconds(lastWrite) - delaySeconds);
  return { name: podName(mongodb, ordinal), state, isUp: isHealthy(state), lagSeconds };
}
