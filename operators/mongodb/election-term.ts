// A driver remembers the highest election term that it has seen, and refuses a primary with a lower
// one for as long as it runs. A restore takes the term back with the data, so the operator records
// it in the status and raises it again.
import { NO_OP_TIME } from './member-report.ts';
import { REPLICA_SET_NAME } from './names.ts';
import { primaryOf, type ObservedReplicaSet, type ReconcileStep } from './observed-replica-set.ts';

/**
 * Added to the recorded term after a restore. It covers the elections that the operator has missed,
 * such as those while the restore was stopping the members.
 */
export const UNSEEN_ELECTIONS_MAX = 1000;

const reportedTerms = ({ reports }: ObservedReplicaSet) =>
  [...reports.values()].flatMap(({ term }) => term ?? []);

export function highestTerm(facts: ObservedReplicaSet): number | undefined {
  const terms = [facts.mongodb.status?.highestTerm ?? [], reportedTerms(facts)].flat();
  return terms.length > 0 ? Math.max(...terms) : undefined;
}

/**
 * A member adopts the term of any request for its vote, and passes it on to the others. The request
 * is a dry run, so no vote is cast.
 */
export function raiseTerm(facts: ObservedReplicaSet): ReconcileStep | undefined {
  const term = facts.mongodb.status?.highestTerm ?? 0;
  const [first] = [...facts.reports].find(([, report]) => report.term !== undefined) ?? [];
  if (first === undefined || Math.max(...reportedTerms(facts)) >= term) return undefined;
  const command = {
    replSetRequestVotes: 1,
    setName: REPLICA_SET_NAME,
    dryRun: true,
    term,
    candidateIndex: 0,
    configVersion: 1,
    configTerm: 0,
    lastAppliedOpTime: NO_OP_TIME,
  };
  return {
    reason: 'Electing',
    message: `Raising the election term to ${term}, so that running clients accept the primary`,
    action: { ordinal: primaryOf(facts)?.ordinal ?? first, command },
  };
}
