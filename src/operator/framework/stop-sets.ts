// Stops and starts the OrdinalSets of a database that has the field `stopped`. Changes of the
// database's spec wait until its earlier members are back.
import { field } from '../../core/api/custom/field.ts';
import { isObserved, namespacedName } from '../../core/api/meta/object.ts';
import { isStoppedOrStarting, ordinalSets, type AnySet } from '../../core/api/ordinal/any-set.ts';
import type { ControllerContext } from '../../core/client/controller-context.ts';
import type { Waiting } from './update-conditions.ts';

/** The schemas of `spec.stopped` and `status.runningSpec`, to include in a custom kind. */
export const stopFields = {
  stopped: field.boolean({
    optional: true,
    description:
      'Stops all pods and keeps all PVCs. Other changes wait until the database is started again.',
  }),
  runningSpec: field.unchecked<object>({
    description: 'The spec that the members run with. It does not change while they are stopped.',
  }),
};

interface Stoppable {
  readonly spec: { readonly stopped?: boolean | undefined };
  readonly status?: { readonly runningSpec?: object | undefined } | undefined;
}

export interface StopState<T> {
  /** The object to reconcile. During a stop and a start, it has the spec from before the stop. */
  readonly object: T;
  /** The value of `status.runningSpec`. */
  readonly runningSpec: object;
  /** While the spec says `stopped`: the condition `Ready`. Do not reconcile the members then. */
  readonly stopped?: Waiting;
  /** While the earlier members are starting: the condition `Ready`, unless there is a problem. */
  readonly starting?: Waiting;
}

const STOPPED: Waiting = {
  reason: 'Stopped',
  message: 'The database is stopped: no member runs, and all keep their PVCs',
  isIntended: true,
};
const STOPPING: Waiting = { reason: 'Stopping', message: 'The members are stopping' };
const STARTING: Waiting = {
  reason: 'Starting',
  message: 'The members that ran before the stop are starting',
};

/** Gives the sets the object's `spec.stopped`, and changes nothing else in them. */
export async function stopOrStartSets<T extends Stoppable>(
  object: T,
  sets: readonly AnySet[],
  { client }: Pick<ControllerContext, 'client'>,
): Promise<StopState<T>> {
  const { stopped = false, ...present } = object.spec;
  const patch = { type: 'merge', body: { spec: { stopped: stopped || null } } } as const;
  const live: AnySet[] = [];
  for (const set of sets) {
    const differs = (set.spec?.stopped ?? false) !== stopped;
    live.push(differs ? await client.resource(ordinalSets).patch(namespacedName(set), patch) : set);
  }
  if (!stopped && !live.some(isStoppedOrStarting)) return { object, runningSpec: present };
  const runningSpec = object.status?.runningSpec ?? present;
  const earlier = { object: { ...object, spec: runningSpec }, runningSpec };
  return stopped ? { ...earlier, stopped: stopProgress(live) } : { ...earlier, starting: STARTING };
}

function stopProgress(sets: readonly AnySet[]): Waiting {
  return sets.every((set) => isObserved(set) && !set.status?.replicas) ? STOPPED : STOPPING;
}
