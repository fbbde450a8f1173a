// Builds the status of a Cassandra from the outcome of a reconciliation.
import { updateConditions, waitsForUser, withKstatus, type Waiting } from 'ordinalset';
import { type Cassandra } from './cassandra-kind.ts';
import type { RingCertificates } from './certificates.ts';
import type { RingLedger } from './ledger.ts';
import { podName } from './names.ts';
import type { CassandraContext } from './observe.ts';
import type { ObservedRing, RingPlan } from './observed-ring.ts';

export interface ReconcileOutcome {
  /** Absent if the reconciliation ended before a plan was made. */
  readonly plan?: RingPlan;
  readonly facts?: ObservedRing;
  readonly failure?: Waiting;
  /** What to report during a stop or a start, unless there is a problem. */
  readonly stop?: Waiting;
  readonly runningSpec?: object;
  readonly variant?: string;
  readonly certificates?: RingCertificates;
}

export function buildStatus(
  { plan, failure, stop, runningSpec, variant, certificates }: ReconcileOutcome,
  context: CassandraContext,
) {
  const { cassandra, clock } = context;
  const wait = failure ?? plan?.wait ?? stop;
  const states = {
    Ready: wait ?? readyMessage(cassandra),
    Maintained: plan && (plan.maintenance ?? 'No snapshot, cleanup or repair is due'),
    CertificatesReady: certificates?.state,
  };
  // Neither maintenance nor certificates are looked after while no node runs.
  const current = updateConditions(cassandra, states, context).filter(
    ({ type }) =>
      !cassandra.spec.stopped || (type !== 'Maintained' && type !== 'CertificatesReady'),
  );
  const conditions = withKstatus(current, {
    isStalled: waitsForUser(cassandra, wait, clock),
    now: new Date(clock.now()),
  });
  return {
    ...cassandra.status,
    ...(plan && ringFields(cassandra, plan.ledger)),
    ...(runningSpec && { runningSpec }),
    ...(variant && { podTemplateVariant: variant }),
    observedGeneration: cassandra.metadata.generation,
    conditions,
  };
}

function ringFields(cassandra: Cassandra, { members, version, lastRepairTime }: RingLedger) {
  const hostIds = Object.entries(members).flatMap(([node, { hostId }]) =>
    hostId ? [[podName(cassandra, node), hostId] as const] : [],
  );
  return {
    nodes: Object.keys(members).length,
    hostIDs: Object.fromEntries(hostIds),
    version,
    lastRepairTime,
  };
}

const readyMessage = ({ spec }: Cassandra) =>
  `All nodes are ready${spec.image ? '. They run spec.image, which spec.version does not change' : ''}`;
