// Distinguishes a controller that is briefly behind from one that is not running.
import { isObserved } from '../../../../core/api/meta/object.ts';
import { formatTime, parseTime } from '../../../../core/base/pure/time.ts';
import type { Snapshot } from '../../../../statefulset/controller/plan/snapshot.ts';
import { plainKubectl } from '../command.ts';
import { makeReason, type Reason } from '../reason.ts';

/** How long a running controller may take to react. */
export const CONTROLLER_REACTION_TIMEOUT_MS = 15_000;

/** Returns a reason if the controller's reaction is overdue. */
export function explainSilentController(snapshot: Snapshot): Reason | undefined {
  const changedMs = lastChangeMs(snapshot);
  if (snapshot.nowMs - changedMs <= CONTROLLER_REACTION_TIMEOUT_MS) return undefined;
  const controller = `${snapshot.set.kind} controller`;
  return makeReason('ControllerSilent', {
    message: isObserved(snapshot.set)
      ? `the ${controller} has pending work for this set but is not acting on it`
      : `no ${controller} has observed the latest spec`,
    since: formatTime(changedMs),
    opens: 'check that the controller is running; its Lease shows when it was last active:',
    commands: [plainKubectl('get', 'leases', '--all-namespaces')],
  });
}

/** The time of the last change that the controller should react to. */
function lastChangeMs({ set, pods }: Snapshot): number {
  const { creationTimestamp, managedFields = [] } = set.metadata;
  const ofPods = pods.flatMap(({ metadata, status }) => [
    metadata.creationTimestamp,
    ...(status?.conditions ?? []).map(({ lastTransitionTime }) => lastTransitionTime),
  ]);
  const times = [creationTimestamp, ...managedFields.map(({ time }) => time), ...ofPods];
  return Math.max(0, ...times.map(parseTime).filter((time) => time !== undefined));
}
