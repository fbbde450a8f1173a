// The usual fix for each kind of failure. Where the cause depends on the fault, so does the fix.
import type { FailureReason, ScenarioName } from './report.ts';

const BY_REASON: Readonly<Record<FailureReason, string>> = {
  'not-ready':
    'A member must be able to start on the data that it has written before. Check what its entry point does when the volume is not empty. If it refuses the permissions, set fsGroupChangePolicy: OnRootMismatch.',
  'sigterm-ignored':
    'Process 1 of a container ignores signals that it does not handle. Start the server with `exec` in the entry point script, or forward SIGTERM to it. If it is only slow, raise terminationGracePeriodSeconds.',
  'data-outside-pvc':
    'Mount a PVC at the directory in which the application keeps its data. If the image declares a VOLUME there, mount the PVC at exactly that path. If these files are not data, pass them to --not-data.',
  'upgrade-rejected':
    'The selector, serviceName, podManagementPolicy and volumeClaimTemplates of a StatefulSet are immutable. Keep labels that contain a version out of them.',
  'password-regenerated':
    "The data and the clients keep the old password. Reuse the existing Secret with Helm's `lookup` function, or take the password from a Secret that the chart does not generate.",
  'eviction-blocked':
    'Let the PodDisruptionBudget allow one disruption, for example with maxUnavailable: 1. A single replica should have no PodDisruptionBudget.',
  'lost-writes':
    'Acknowledge a write only when it is stored on the PVC, and on another member if that one can become the leader. A member must not be ready before it has caught up.',
  'writes-fail':
    'The members are ready but do not serve clients. Check that they find each other by DNS name and not by IP address, that they elect a leader, and that the password in the Secret is still the one in the data.',
  'read-fails':
    'The members accept writes, but the stored data cannot be read. Check their logs for damaged files.',
  downtime:
    'A single replica is down whenever it restarts. With several, hand over leadership before a member stops, for example in a preStop hook, and shorten the time that the members need to detect a failure.',
  'cannot-expand': 'Use a StorageClass with allowVolumeExpansion: true.',
  'restore-failed':
    'All objects of the application must be accepted when they are created again. See the evidence for the one that was rejected.',
};

const BY_SCENARIO: Partial<Record<`${ScenarioName} ${FailureReason}`, string>> = {
  'crash not-ready':
    'A killed process leaves its lock and PID files behind. Remove them in the entry point, keep them off the PVC, or use a lock that ends with the process, such as flock.',
  'stop-all not-ready':
    'With OrderedReady, member 1 starts only when member 0 is ready. If member 0 waits for its peers, set podManagementPolicy: Parallel, and publishNotReadyAddresses on the headless Service. One member must be able to bootstrap the cluster again.',
  'upgrade not-ready':
    'The new pods must work with the existing data. Check for a password or key that the chart has generated again.',
  'drain not-ready':
    'An evicted member returns on another node, with a new IP address and its old PVC. It must not remove itself from the cluster when it stops, and must not keep data on the node.',
  'node-loss not-ready':
    'After a power failure, files that were not synced can be empty or missing. Write them to a temporary name, sync them, and then rename them.',
  'partition not-ready':
    'A member that was cut off must rejoin by itself. A former leader may have to discard the writes that it could not replicate.',
  'scale not-ready':
    'A scale-down keeps the PVC of the removed member, and the new member starts on it. Let it detect that it has left the cluster, or set persistentVolumeClaimRetentionPolicy.whenScaled: Delete.',
  'disk-full not-ready':
    'A full volume leaves files half written. Replace files by renaming a complete copy, and let a liveness probe restart a member that has stopped working.',
  'restore not-ready':
    'The application must start on restored volumes. Skip its initialization when the volume already has data.',
  'node-loss lost-writes':
    'Sync each write to disk before it is acknowledged: appendfsync always in Redis, synchronous_commit and fsync in PostgreSQL, innodb_flush_log_at_trx_commit=1 in MySQL. With failover, replicate synchronously too.',
  'partition lost-writes':
    'A leader that was cut off has accepted writes. Acknowledge a write only when a majority or a synchronous replica has it.',
  'restore lost-writes':
    'An init container, Job or operator has probably initialized the restored volume again. Skip that when the volume already has data, and keep all data on PVCs.',
};

export function usualFix(scenario: ScenarioName, reason: FailureReason, why: string): string {
  // Any second start shows this cause, whatever the fault was.
  if (reason === 'not-ready' && why.includes('fsGroupChangePolicy')) return BY_REASON[reason];
  return BY_SCENARIO[`${scenario} ${reason}`] ?? BY_REASON[reason];
}
