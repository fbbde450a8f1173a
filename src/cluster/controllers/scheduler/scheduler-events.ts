// The scheduler's event handlers, which update its cache and requeue affected pods.
import type { Node, Pod } from '../../../core/api/generated/types.ts';
import { semanticEqual } from '../../../core/api/meta/json-equal.ts';
import { keyOf, nameOf } from '../../../core/api/meta/object.ts';
import type { EventHandler } from '../../../core/client/informer.ts';
import { isTerminal } from '../../../core/workload/plan/pod-state.ts';
import type { PendingPods } from './pending-pods.ts';
import {
  needsScheduling,
  mayHaveRecreatedClaims,
  type ClusterState,
} from './plan/cluster-state.ts';
import type { VolumeInformers, VolumeReservations } from './volume-reservations.ts';

export interface PodEventContext {
  readonly enqueue: (key: string) => void;
  readonly state: ClusterState;
  readonly pending: PendingPods;
  readonly wake: () => void;
}

/** Tracks scheduled pods, and enqueues unscheduled ones. */
export function podEventHandler(context: PodEventContext): EventHandler<Pod> {
  const { enqueue, state, pending, wake } = context;
  return {
    add(pod: Pod) {
      state.setPod(pod);
      if (needsScheduling(pod) || mayHaveRecreatedClaims(pod)) enqueue(keyOf(pod));
    },
    update(previous: Pod, pod: Pod) {
      state.setPod(pod);
      const wasPlaced = (previous.spec?.nodeName ?? '') !== '';
      if (needsScheduling(pod)) {
        const changed =
          !semanticEqual(previous.spec, pod.spec) ||
          !semanticEqual(previous.metadata.labels, pod.metadata.labels);
        if (changed) enqueue(keyOf(pod));
        return;
      }
      pending.delete(keyOf(pod));
      if (!wasPlaced && mayHaveRecreatedClaims(pod)) enqueue(keyOf(pod));
      const frees = wasPlaced && !isTerminal(previous) && isTerminal(pod);
      // The affinity of a pending pod may depend on the labels of this one.
      const isRelabelled = !semanticEqual(previous.metadata.labels, pod.metadata.labels);
      if (frees || !wasPlaced || isRelabelled) wake();
    },
    delete(pod: Pod) {
      state.deletePod(keyOf(pod));
      pending.delete(keyOf(pod));
      wake();
    },
  };
}

/**
 * Updates the cache and retries pending pods when a node changes. Updates that do not affect
 * scheduling, such as heartbeats, are ignored.
 */
export function nodeEventHandler(state: ClusterState, wake: () => void): EventHandler<Node> {
  return {
    add(node: Node) {
      state.setNode(node);
      wake();
    },
    update(previous: Node, node: Node) {
      if (semanticEqual(placementOf(previous), placementOf(node))) return;
      state.setNode(node);
      wake();
    },
    delete(node: Node) {
      state.deleteNode(nameOf(node));
      wake();
    },
  };
}

/** The parts of a node that affect scheduling. */
function placementOf({ metadata, spec, status }: Node): object {
  const { labels, deletionTimestamp } = metadata;
  return { labels, deletionTimestamp, spec, allocatable: status?.allocatable };
}

export interface VolumeEventContext {
  readonly reservations: VolumeReservations;
  readonly wake: () => void;
  readonly wakeUsers: (claimKey: string) => void;
}

/**
 * Retries the pods that use a changed PVC, and all pending pods when other storage objects change.
 * Returns the unsubscribe functions.
 */
export function watchVolumes(
  { claims, volumes, classes, csiNodes }: VolumeInformers,
  { reservations, wake, wakeUsers }: VolumeEventContext,
): (() => void)[] {
  return [
    claims.addEventHandler({
      add: (claim) => wakeUsers(keyOf(claim)),
      update: (_previous, claim) => wakeUsers(keyOf(claim)),
      delete: (claim) => wakeUsers(keyOf(claim)),
    }),
    volumes.addEventHandler({
      add: wake,
      update(_previous, volume) {
        reservations.onVolume(volume);
        const reference = volume.spec?.claimRef;
        if (reference) wakeUsers(`${reference.namespace ?? ''}/${reference.name ?? ''}`);
        else wake();
      },
      delete(volume) {
        reservations.release(nameOf(volume));
        wake();
      },
    }),
    classes.addEventHandler({ add: wake, update: wake }),
    csiNodes.addEventHandler({ add: wake, update: wake }),
  ];
}
