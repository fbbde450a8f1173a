// Why one pod is not ready, does not end or may not be evicted.
import { setsNodeName } from '../../../../core/api/core/pod/sets-node-name.ts';
import { claimNames } from '../../../../core/api/core/volume/claims-of-pod.ts';
import type { Pod } from '../../../../core/api/generated/types.ts';
import { secondsToMs } from '../../../../core/api/meta/duration.ts';
import { controllerOf, isTerminating, nameOf } from '../../../../core/api/meta/object.ts';
import { isRestoreBlockerPod } from '../../../../core/api/ordinal/restore-blocker.ts';
import { RESTORE_FINALIZER } from '../../../../core/api/ordinal/restore-finalizer.ts';
import { formatTime, parseTime } from '../../../../core/base/pure/time.ts';
import { isRunningReady, isTerminal } from '../../../../core/workload/plan/pod-state.ts';
import { databaseOf } from '../../../catalog/plan/catalog.ts';
import { kubectl, removeFinalizersCommand } from '../command.ts';
import type { ClusterFacts } from '../facts.ts';
import { withDnsPolicyStep } from '../network/failed-lookups.ts';
import { makeReason, type MemberState, type Reason } from '../reason.ts';
import { explainClaim } from '../volumes/explain-claim.ts';
import { explainFullClaims } from '../volumes/explain-full-volume.ts';
import { OF_SKIPPED_SCHEDULER } from '../volumes/skipped-scheduler.ts';
import { explainInjectedFaults } from './explain-breakage.ts';
import { explainContainers } from './explain-containers.ts';
import {
  explainCrashLoops,
  explainPodFailure,
  lastLinesOfFailedContainer,
} from './explain-crash.ts';
import { explainEviction, explainLostNode, explainSilentNode } from './explain-node.ts';
import { explainPlacement } from './explain-placement.ts';

export function stateOf(pod: Pod | undefined): MemberState {
  if (!pod) return 'missing';
  if (isTerminating(pod)) return 'terminating';
  if (isTerminal(pod)) return 'ended';
  if (isRunningReady(pod)) return 'ready';
  return (pod.spec?.nodeName ?? '') === '' ? 'pending' : 'not ready';
}

/** Since when the pod is in its state. */
export function stateSince(pod: Pod): string | undefined {
  const { deletionTimestamp, deletionGracePeriodSeconds = 0, creationTimestamp } = pod.metadata;
  if (deletionTimestamp !== undefined) {
    const endMs = parseTime(deletionTimestamp);
    return endMs === undefined
      ? undefined
      : formatTime(endMs - secondsToMs(deletionGracePeriodSeconds));
  }
  const ready = pod.status?.conditions?.find(({ type }) => type === 'Ready');
  return ready?.lastTransitionTime ?? creationTimestamp;
}

/** Returns no reasons for a pod that is ready, can be evicted, and is not about to lose data. */
export function explainPod(pod: Pod, facts: ClusterFacts): Reason[] {
  // A restore's blocker pod is not meant to start. The restore is explained instead.
  if (isRestoreBlockerPod(pod) && pod.spec?.nodeName) return [];
  if (isTerminal(pod) && !isTerminating(pod)) return [explainEnd(pod, facts)];
  const broken = explainInjectedFaults(pod, facts);
  if ((pod.spec?.nodeName ?? '') === '') return [...broken, ...explainPlacement(pod, facts)];
  const silent = explainSilentNode(pod, facts);
  if (broken.length > 0) return silent ? [...broken, silent] : broken;
  if (isTerminating(pod)) return [explainTermination(pod, facts)];
  const lost = explainLostNode(pod, facts);
  if (lost) return [lost];
  const faults = [...explainFullClaims(pod, facts), ...explainCrashLoops(pod, facts)];
  const claims = claimNames(pod).flatMap(
    (name) => facts.claims?.find((candidate) => nameOf(candidate) === name) ?? [],
  );
  const ofClaims = (some: typeof claims) =>
    some.flatMap((claim) => explainClaim(claim, facts) ?? []);
  if (isRunningReady(pod))
    return [
      withDnsPolicyStep(pod, faults, facts),
      explainEviction(pod, facts) ?? [],
      ofClaims(claims),
    ].flat();
  // The kubelet only reports that it cannot mount an unbound PVC, and the PVC knows why.
  const unbound = ofClaims(claims.filter(({ status }) => status?.phase === 'Pending'));
  const isCause = ({ reason }: Reason) =>
    setsNodeName(pod) || OF_SKIPPED_SCHEDULER.includes(reason);
  if (unbound.some(isCause)) return unbound;
  // A pod that does not run holds its deleted PVCs too, and replacing it would lose their data.
  const own = withDnsPolicyStep(pod, [...faults, ...explainContainers(pod, facts)], facts);
  return [...own, ...ofClaims(claims.filter(isTerminating))];
}

/** The time a kubelet needs to clean up and report after the last container has exited. */
const CLEANUP_MS = 15_000;

function shutdownNote({ spec }: Pod): string {
  const notes = (spec?.containers ?? []).flatMap(
    (container) => databaseOf(container)?.shutdown ?? [],
  );
  return notes.length > 0 ? `. ${notes[0]}` : '';
}

function explainTermination(pod: Pod, facts: ClusterFacts): Reason {
  const since = stateSince(pod);
  const lost = explainLostNode(pod, facts);
  if (lost) return lost;
  const { finalizers = [], deletionTimestamp } = pod.metadata;
  const isOver = (parseTime(deletionTimestamp) ?? 0) + CLEANUP_MS <= facts.nowMs;
  const statuses = pod.status?.containerStatuses ?? [];
  const hasStopped = isTerminal(pod) || statuses.every(({ state }) => state?.running === undefined);
  if (finalizers.includes(RESTORE_FINALIZER)) {
    return makeReason('Finalizer', {
      message:
        '`ordinal restore --ordinal` or `--in-place` keeps it down until its data has been replaced',
      since,
      opens:
        'wait for that restore, or run it again if it was interrupted. Do not remove the finalizer yourself',
    });
  }
  const [finalizer] = finalizers;
  if (finalizer !== undefined && (hasStopped || isOver)) {
    return makeReason('Finalizer', {
      message:
        'its containers have stopped, but the finalizer ' +
        `${finalizer} blocks the deletion of the pod`,
      since,
      opens:
        `wait for the controller that added ${finalizer}. Remove the ` +
        'finalizer only if that controller is permanently gone:',
      commands: [removeFinalizersCommand(pod)],
    });
  }
  if (!isOver) {
    return makeReason('PodStops', {
      message: 'its containers are stopping',
      since,
      opens: `wait for them to exit; they are killed when the grace period ends${shutdownNote(pod)}`,
      opensAt: deletionTimestamp,
      byItself: true,
    });
  }
  return makeReason('PodNotGone', {
    message:
      `its grace period is over, but node ${pod.spec?.nodeName} ` +
      'has not confirmed that it has stopped',
    since,
    opens: 'wait for the node, and check that it is healthy; see the events of the pod:',
    commands: [kubectl('describe', pod)],
  });
}

function explainEnd(pod: Pod, facts: ClusterFacts): Reason {
  const { reason: why = '', message, phase } = pod.status ?? {};
  const isFailed = phase === 'Failed';
  const end = explainPodFailure(pod, facts);
  const cause = message ? `: ${message}` : end && ` because ${end}`;
  return makeReason(why === 'Evicted' ? 'PodEvicted' : 'PodEnded', {
    message: `it has ${isFailed ? 'failed' : 'ended'}${why && ` (${why})`}${cause ?? ''}`,
    ...lastLinesOfFailedContainer(pod, facts),
    ...successorOf(pod, isFailed),
  });
}

/** The advice on how a terminated pod gets replaced. */
function successorOf(pod: Pod, isFailed: boolean) {
  const owner = controllerOf(pod);
  const commands = isFailed ? [kubectl('logs', pod)] : [];
  if (owner?.kind === 'Job') {
    const retry = 'its Job starts another pod, unless the backoffLimit is reached; see the logs:';
    return {
      opens: isFailed ? retry : 'no action is needed: the pod has completed',
      byItself: !isFailed,
      commands,
    };
  }
  if (owner) return { opens: 'its controller will replace it', byItself: true };
  return {
    opens: 'the pod will not be replaced, because it has no controller',
    byItself: !isFailed,
    commands,
  };
}
