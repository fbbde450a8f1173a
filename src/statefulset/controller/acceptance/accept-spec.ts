// Decides which spec the planner gets (OS-109). This is the only place where a bad edit is
// recognized: the planner then works with the last accepted spec (stalled-set.ts).
import type { Pod } from '../../../core/api/generated/types.ts';
import { controllerOf, uidOf } from '../../../core/api/meta/object.ts';
import { isAccepted, type Stall } from '../../../core/api/ordinal/accepted-spec.ts';
import { isStoppedOrStarting, type AnySet } from '../../../core/api/ordinal/any-set.ts';
import type { Client } from '../../../core/client/client.ts';
import type { EventRecorder } from '../../../core/client/controller-context.ts';
import { sortRevisions } from '../../../core/workload/plan/revision-data.ts';
import { parsedSelector } from '../../../core/workload/plan/selector.ts';
import {
  emptiedVolumeFault,
  removedClaimTemplates,
  replacementsToCheck,
  emptiedVolumeFaultOfRecord,
} from '../plan/acceptance/judge-edit.ts';
import { lastAcceptedSpec, type SpecAcceptanceContext } from '../plan/acceptance/last-accepted.ts';
import { stalledSet } from '../plan/acceptance/stalled-set.ts';
import { guardFaults } from '../plan/fencing/fence.ts';
import { isRevisionOfSet } from '../plan/revisions.ts';
import type { EngineOptions } from '../plan/snapshot.ts';
import type { SetCaches } from '../set-caches.ts';
import type { SetKind } from '../set-kind.ts';
import { createSetEvents } from '../status/set-events.ts';
import type { ClaimNameConflicts } from '../volumes/claim-names.ts';
import { checkReplacement } from './check-replacement.ts';

interface AcceptContext {
  readonly kind: SetKind;
  readonly options: EngineOptions;
  readonly caches: Pick<SetCaches, 'revisions'>;
  readonly claimNames: Pick<ClaimNameConflicts, 'fault'>;
  readonly recorder: EventRecorder;
}

/** The members of the set, which may be in several clusters. */
export interface Members {
  readonly pods: () => readonly Pod[];
  readonly claim: SpecAcceptanceContext['claim'];
  /** The cluster of a member, and its client. */
  readonly placeOf: (pod: Pod) => { readonly name: string; readonly client: Client };
  /** A fault that only the caller can know, such as a missing link. */
  readonly fault?: string | undefined;
}

export type SpecAcceptanceResult =
  /** The set to plan: the given one, or the stalled one if there is a `stall`. */
  | { readonly set: AnySet; readonly stall?: Stall }
  /** There is no earlier spec that could run. */
  | { readonly set?: undefined; readonly stall: Stall };

const invalid = (message: string): Stall => ({ reason: 'InvalidSpec', message });

export async function acceptSpec(
  set: AnySet,
  members: Members,
  context: AcceptContext,
): Promise<SpecAcceptanceResult> {
  const { kind, options, claimNames } = context;
  const faultsOf = (one: AnySet) => [...kind.faultsOf(one), ...guardFaults(one, options)];
  const fault = faultsOf(set).join('; ') || (members.fault ?? (await claimNames.fault(set)));
  if (set.kind !== 'OrdinalSet') return fault === undefined ? { set } : { stall: invalid(fault) };
  if (fault === undefined && isAccepted(set)) return { set };

  const { claim } = members;
  const pods = members.pods();
  const revisions = ownRevisions(set, context);
  const before = lastAcceptedSpec(set, { revisions, pods, claim, read: kind.read, faultsOf });
  if (!before) {
    const cause = fault ?? emptiedVolumeFaultOfRecord(set, { pods, claim });
    return cause === undefined ? { set } : { stall: invalid(cause) };
  }

  const cause = fault ?? emptiedVolumeFault(before.set, set, claim);
  // OS-209: the new pods are checked after the start, when there are pods for them to replace.
  if (cause === undefined && isStoppedOrStarting(set)) return { set };
  const stall =
    cause === undefined
      ? await refusalOf(before.set, { set, pods, options }, members)
      : invalid(cause);
  if (!stall) {
    const events = createSetEvents(context.recorder, set);
    for (const name of removedClaimTemplates(before.set, set)) events.volumeRemoved(name);
    return { set };
  }
  const stalled = stalledSet(set, before, { stall, faultsOf });
  // Two sets must not share PVCs under the earlier spec either (OS-409).
  const mayRun = stalled && (await claimNames.fault(stalled)) === undefined;
  return mayRun ? { set: stalled, stall } : { stall };
}

/** An invalid selector still leaves the revisions that the set controls. */
function ownRevisions(set: AnySet, { caches }: AcceptContext) {
  const selector = parsedSelector(set.spec?.selector);
  const own = caches
    .revisions(set)
    .filter((revision) =>
      selector
        ? isRevisionOfSet(set, selector, revision)
        : controllerOf(revision)?.uid === uidOf(set),
    );
  return sortRevisions(own);
}

/** OS-607: why the API server would not admit the new pods, if that is so. */
export async function refusalOf(
  before: AnySet,
  edited: Parameters<typeof replacementsToCheck>[1],
  { placeOf }: Pick<Members, 'placeOf'>,
): Promise<Stall | undefined> {
  for (const replacement of replacementsToCheck(before, edited, (pod) => placeOf(pod).name)) {
    const { name, client } = placeOf(replacement.old);
    const stall = await checkReplacement(client, replacement, { cluster: name });
    if (stall) return stall;
  }
  return undefined;
}
