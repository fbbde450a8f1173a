// Tells `ordinal plan` what the operator would do with a changed Cassandra.
import { FIRST_VARIANT, variantToKeep, userIdsOf, withUserIds } from 'ordinalset';
import type { Cassandra } from './cassandra-kind.ts';
import { nodesInJoinOrder, podName } from './names.ts';
import { buildRackSet } from './objects.ts';
import { LATEST_VARIANT, podTemplatesOf } from './pod-template.ts';
import { specError } from './validate.ts';

/** Returns the OrdinalSets as they will be in the end, and notes on the steps that lead there. */
export function forecastObjects(wanted: Cassandra, live: Cassandra | undefined) {
  const refusal = specError(wanted);
  if (refusal !== undefined) return { sets: [], notes: [], refusal };
  const { racks } = wanted.spec;
  const nodes = nodesInJoinOrder(racks, wanted.spec.nodes);
  const sets = racks.map((rack) =>
    buildRackSet(wanted, rack, { nodes, variant: variantAfter(wanted, live, rack) }),
  );
  const notes = [...membershipNotes(wanted, live), ...versionNotes(wanted, live)];
  if (!wanted.spec.stopped && !live?.spec.stopped) return { sets, notes };
  // The operator patches this field, so an apply without it would leave the sets stopped.
  const stopped = wanted.spec.stopped === true;
  return {
    sets: sets.map((set) => ({ ...set, spec: set.spec && { ...set.spec, stopped } })),
    notes: notes.map((note) => `after the start, ${note}`),
  };
}

function variantAfter(wanted: Cassandra, live: Cassandra | undefined, rack: string): string {
  const variant = live?.status?.podTemplateVariant ?? FIRST_VARIANT;
  const liveSet = live && buildRackSet(live, rack, { nodes: [], variant });
  const kept = variantToKeep(liveSet, () => podTemplatesOf(wanted, rack, variant));
  return kept ?? withUserIds(LATEST_VARIANT, userIdsOf(variant));
}

function membershipNotes(wanted: Cassandra, live: Cassandra | undefined): string[] {
  const { racks, nodes: after, replace } = wanted.spec;
  const before = live?.spec.nodes ?? 0;
  const pods = nodesInJoinOrder(racks, Math.max(before, after)).map((node) =>
    podName(wanted, node),
  );
  const replaced = pods.filter((pod) => replace.includes(live?.status?.hostIDs?.[pod] ?? ''));
  const note = (what: string, names: readonly string[]) =>
    names.length > 0 ? [`nodes that ${what}: ${names.join(', ')}`] : [];
  return [
    ...note('join one after the other', pods.slice(before)),
    ...note(
      'are decommissioned one after the other and lose their PVCs',
      pods.slice(after).reverse(),
    ),
    ...note('lose their PVCs and stream their data from the others', replaced),
  ];
}

function versionNotes({ spec }: Cassandra, live: Cassandra | undefined): string[] {
  const keepsImage = spec.image !== undefined && spec.image === live?.spec.image;
  return keepsImage && spec.version !== live?.spec.version
    ? ['the pods keep spec.image, which spec.version does not change']
    : [];
}
