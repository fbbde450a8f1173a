// Records pod changes with millisecond times for the timeline. The API keeps no history, and an
// ordered rollout can finish within a second.
import type { Pod } from '../../../core/api/generated/types.ts';
import { findCondition } from '../../../core/api/meta/conditions.ts';
import { controllerOf, isTerminating, nameOf, namespaceOf } from '../../../core/api/meta/object.ts';
import { revisionOf } from '../../../core/api/ordinal/pod-identity.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { isRunningReady, isTerminal } from '../../../core/workload/plan/pod-state.ts';
import type { TimelinePhase, Ref, TimelineEntry } from '../protocol.ts';

const SCENES_MAX = 200;
/**
 * The maximum number of timelines. It is needed because a deleted set's timeline is kept, in case
 * the set is recreated.
 */
const SETS_MAX = 20_000;

export class TimelineRecorder {
  readonly #sets = new Map<string, Map<string, TimelineEntry[]>>();
  /** The time of each set's last recorded change, keyed by its map of lanes. */
  readonly #lastMs = new WeakMap<object, number>();

  /** A set's timeline, with one lane per pod name. */
  lanesOf({ namespace, name }: Ref): ReadonlyMap<string, readonly TimelineEntry[]> {
    return this.#sets.get(`${namespace}/${name}`) ?? new Map();
  }

  /**
   * Without `atMs`, the pod predates the dashboard, and its history comes from its own timestamps.
   */
  note(pod: Pod, { isGone, atMs }: { isGone: boolean; atMs: number | undefined }): void {
    const owner = controllerOf(pod);
    if (owner?.kind !== 'StatefulSet' && owner?.kind !== 'OrdinalSet') return;
    const key = `${namespaceOf(pod)}/${owner.name}`;
    const lanes = this.#sets.get(key) ?? new Map<string, TimelineEntry[]>();
    this.#sets.set(key, lanes);
    if (this.#sets.size > SETS_MAX) this.#sets.delete(this.#sets.keys().next().value ?? '');
    if (atMs === undefined) {
      lanes.set(nameOf(pod), isGone ? [] : pastOf(pod));
      return;
    }
    const scenes = lanes.get(nameOf(pod)) ?? [];
    lanes.set(nameOf(pod), scenes);
    const last = scenes.at(-1);
    const phase = isGone ? 'absent' : phaseOf(pod, last?.phase);
    const revision = revisionOf(pod);
    if (last?.phase === phase && last.revision === revision) return;
    // Simultaneous changes get distinct times, so that they keep their order.
    const ownMs = Math.max(atMs, (this.#lastMs.get(lanes) ?? 0) + 1);
    this.#lastMs.set(lanes, ownMs);
    if (scenes.push({ atMs: ownMs, phase, revision }) > SCENES_MAX) scenes.shift();
  }
}

function phaseOf(pod: Pod, before: TimelinePhase | undefined): TimelinePhase {
  if (isTerminating(pod)) return 'ending';
  if (isTerminal(pod)) return 'ended';
  if (isRunningReady(pod)) return 'ready';
  const hasCrashed = pod.status?.containerStatuses?.some(({ restartCount }) => restartCount > 0);
  return hasCrashed || before === 'ready' || before === 'not ready' ? 'not ready' : 'starting';
}

function pastOf(pod: Pod): TimelineEntry[] {
  const revision = revisionOf(pod);
  const createdMs = parseTime(pod.metadata.creationTimestamp) ?? 0;
  const born: TimelineEntry = { atMs: createdMs, phase: 'starting', revision };
  const phase = phaseOf(pod, undefined);
  const changed = findCondition(pod.status?.conditions, 'Ready')?.lastTransitionTime;
  const atMs = Math.max(parseTime(changed) ?? 0, createdMs);
  return phase === 'starting' ? [born] : [born, { atMs, phase, revision }];
}
