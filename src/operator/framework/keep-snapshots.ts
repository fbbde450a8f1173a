// Takes VolumeSnapshots of a database on a schedule and on request. The operator only chooses the
// PVC. The history is read from the snapshots themselves, which outlive their custom resource.
import { scheduleFault } from '../../core/api/batch/cron-schedule.ts';
import { cronTimes } from '../../core/api/batch/cron-times.ts';
import { field, type ReadOf } from '../../core/api/custom/field.ts';
import { nameOf, namespaceOf, type KubernetesObject } from '../../core/api/meta/object.ts';
import { groupVersion } from '../../core/api/resource-definition.ts';
import {
  volumeSnapshots,
  type VolumeSnapshot,
} from '../../core/api/snapshot/snapshot-resources.ts';
import type { ControllerContext } from '../../core/client/controller-context.ts';
import type { JobTimes } from './object-gauges.ts';
import type { Waiting } from './update-conditions.ts';

/** The schema of the snapshot settings, to include in the spec of a custom kind. */
export const snapshotsField = field.object(
  {
    schedule: field.string({
      optional: true,
      description: 'When to take snapshots, in the cron syntax of a CronJob and in UTC.',
    }),
    keep: field.integer({
      default: 7,
      minimum: 1,
      description: 'How many scheduled snapshots to keep. Requested snapshots are never deleted.',
    }),
    request: field.string({
      optional: true,
      pattern: '^[a-z0-9]([-a-z0-9]*[a-z0-9])?$',
      maxLength: 40,
      description: 'Takes the snapshot NAME-REQUEST now, unless it already exists.',
    }),
    volumeSnapshotClassName: field.string({
      optional: true,
      description: 'The VolumeSnapshotClass of the snapshots. Defaults to the default class.',
    }),
  },
  {
    optional: true,
    description: 'VolumeSnapshots of the data. They are kept when this object is deleted.',
  },
);

export interface SnapshotOptions extends ReadOf<typeof snapshotsField> {
  /** The labels that identify this object's snapshots. */
  readonly labels: Readonly<Record<string, string>>;
  /**
   * Called when a snapshot is due. Returns the name of a PVC that is ready for it, or the reason to
   * wait.
   */
  readonly source: () => Promise<string | Waiting>;
  /** Receives the times for `databaseGauges`. */
  readonly onTimes?: (times: JobTimes) => void;
}

const SCHEDULED = 'ordinal.dev/scheduled';

const madeMs = ({ metadata }: KubernetesObject) => Date.parse(metadata.creationTimestamp ?? '');

/**
 * Of snapshots that are sorted newest first: all beyond `keep` ready ones, and those that have
 * failed and are older than a ready one. One without an error may still be uploading.
 */
function expiredAmong(scheduled: readonly VolumeSnapshot[], keep: number): VolumeSnapshot[] {
  let newerReady = 0;
  return scheduled.filter(({ status }) => {
    if (status?.readyToUse) return newerReady++ >= keep;
    return newerReady >= (status?.error ? 1 : keep);
  });
}

/**
 * Takes the snapshot that is due and removes the oldest. The result is for `updateConditions`. It
 * needs `may(volumeSnapshots, 'list', 'create', 'delete')`.
 */
export async function keepSnapshots(
  owner: KubernetesObject,
  options: SnapshotOptions,
  { client, clock }: Pick<ControllerContext, 'client' | 'clock'>,
): Promise<Waiting | string> {
  const { schedule, request, keep, volumeSnapshotClassName } = options;
  const fault = schedule === undefined ? undefined : scheduleFault(schedule);
  if (fault) return { reason: 'InvalidSpec', message: `schedule: ${fault}`, needsHelp: true };
  const api = client.resource(volumeSnapshots);
  const namespace = namespaceOf(owner);
  const labelSelector = Object.entries(options.labels)
    .map((label) => label.join('='))
    .join();
  const { items } = await api.list({ namespace, labelSelector });
  const all = items.toSorted((a, b) => madeMs(b) - madeMs(a) || nameOf(b).localeCompare(nameOf(a)));
  const scheduled = all.filter(({ metadata }) => metadata.labels?.[SCHEDULED]);
  for (const old of expiredAmong(scheduled, keep)) {
    await api.delete({ namespace, name: nameOf(old) });
  }
  const ready = all.find(({ status }) => status?.readyToUse);
  options.onTimes?.({
    lastMs: ready && madeMs(ready),
    dueMs: schedule ? cronTimes(schedule).next(madeMs(ready ?? owner)) : undefined,
  });
  const asked = `${nameOf(owner)}-${request}`;
  const isAsked = request !== undefined && !all.some((snapshot) => nameOf(snapshot) === asked);
  const dueMs = schedule && cronTimes(schedule).next(madeMs(scheduled[0] ?? owner));
  if (!isAsked && !(dueMs && dueMs <= clock.now())) {
    const [last] = all;
    if (!last) return 'No snapshot is due yet';
    if (last.status?.readyToUse) return `The latest snapshot is ${nameOf(last)}`;
    const why = last.status?.error?.message;
    return {
      reason: 'Taking',
      message: `${nameOf(last)}: ${why ?? 'not ready'}`,
      needsHelp: !!why,
    };
  }
  const persistentVolumeClaimName = await options.source();
  if (typeof persistentVolumeClaimName !== 'string') return persistentVolumeClaimName;
  const time = new Date(clock.now()).toISOString().replaceAll(/\D/g, '').slice(0, 14);
  const name = isAsked ? asked : `${nameOf(owner)}-${time}`;
  const labels = { ...options.labels, ...(!isAsked && { [SCHEDULED]: 'true' }) };
  await api.create({
    apiVersion: groupVersion(volumeSnapshots),
    kind: volumeSnapshots.kind,
    metadata: { namespace, name, labels },
    spec: {
      source: { persistentVolumeClaimName },
      ...(volumeSnapshotClassName && { volumeSnapshotClassName }),
    },
  });
  return {
    reason: 'Taking',
    message: `Taking snapshot ${name} of PVC ${persistentVolumeClaimName}`,
  };
}
