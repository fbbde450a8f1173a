// Creates and updates the Kubernetes objects that a Cassandra owns.
import {
  chooseUserIds,
  ordinalSets,
  podDisruptionBudgets,
  refuseForeign,
  services,
  userIdsOf,
  variantToKeep,
  withUserIds,
  type OrdinalSet,
} from 'ordinalset';
import { decommissionTask } from './leaving.ts';
import { childName, labelsOf, nameOf, namespaceOf } from './names.ts';
import {
  buildDisruptionBudget,
  buildRackSet,
  buildServices,
  CLOSED_UNTIL_SECURED_LABEL,
} from './objects.ts';
import type { CassandraContext } from './observe.ts';
import type { ObservedRing } from './observed-ring.ts';
import { LATEST_VARIANT, podTemplatesOf } from './pod-template.ts';

export function rackSet({ cassandra, cached }: CassandraContext, rack: string) {
  const name = { namespace: namespaceOf(cassandra), name: childName(cassandra, rack) };
  return cached(ordinalSets).get(name);
}

/** Throws before anything is written if one of the names belongs to somebody else. */
export function assertNoNameConflicts(context: CassandraContext): void {
  const { cassandra, cached } = context;
  const namespace = namespaceOf(cassandra);
  const budget = buildDisruptionBudget(cassandra).metadata.name;
  const existing = [
    ...buildServices(cassandra).map(({ metadata: { name } }) =>
      cached(services).get({ namespace, name }),
    ),
    cached(podDisruptionBudgets).get({ namespace, name: budget }),
    ...cassandra.spec.racks.map((rack) => rackSet(context, rack)),
  ];
  const ownership = { owner: cassandra, labels: labelsOf(cassandra) };
  for (const object of existing) refuseForeign(object, ownership);
}

/**
 * True if the client Service may select the nodes. A Service that is already open stays open when a
 * lost ledger has been rebuilt.
 */
function isSecured(
  { cassandra, cached }: CassandraContext,
  { ledger }: Pick<ObservedRing, 'ledger'>,
): boolean {
  const service = cached(services).get({
    namespace: namespaceOf(cassandra),
    name: nameOf(cassandra),
  });
  const isOpen = service !== undefined && !service.spec?.selector?.[CLOSED_UNTIL_SECURED_LABEL];
  return ledger.stage !== 'new' || (ledger.wasRebuilt === true && isOpen);
}

export async function applyObjects(
  context: CassandraContext,
  known: Pick<ObservedRing, 'ledger' | 'reports' | 'pods'>,
) {
  const { cassandra } = context;
  for (const service of buildServices(cassandra, isSecured(context, known)))
    await context.own(services, service);
  await context.own(podDisruptionBudgets, buildDisruptionBudget(cassandra));

  const nodes = Object.keys(known.ledger.members);
  // Rolling updates are paused during a decommission, because a node restart would break its data
  // streams.
  const paused = decommissionTask(known)?.state === 'running';
  const hasRun = known.ledger.stage !== 'new' || known.pods.size > 0;
  const sets: OrdinalSet[] = [];
  const variants: string[] = [];
  for (const rack of cassandra.spec.racks) {
    const set = rackSet(context, rack);
    const ids = chooseUserIds(set, { hasRun, openshift: context.openshift });
    const kept = variantToKeep(set, (one) => podTemplatesOf(cassandra, rack, one));
    const variant = kept && userIdsOf(kept) === ids ? kept : withUserIds(LATEST_VARIANT, ids);
    const desired = buildRackSet(cassandra, rack, { nodes, variant, paused });
    sets.push(await context.own(ordinalSets, desired));
    variants.push(variant);
  }
  const [oldest = LATEST_VARIANT] = variants.toSorted();
  return { sets, variant: oldest };
}
