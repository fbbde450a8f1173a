// Each volume with its users, or with the audit's finding that it is unused.
import type { PersistentVolume } from '../../../core/api/generated/types.ts';
import { parseTime } from '../../../core/base/pure/time.ts';
import { usersOf } from '../../audit/plan/volume.ts';
import { amountOf, sum, type Usage } from '../cluster/usage-history.ts';
import type { VolumeFacts } from '../cluster/volume-use.ts';
import { refOf } from '../cluster/workloads.ts';
import type { VolumeList, VolumeRow } from '../protocol.ts';
import { claimView } from './claim-view.ts';
import { byName } from './workload-view.ts';

const ORDER = ['unused', 'kept', 'used'];

/** Unused volumes come first, then the fullest. */
export function volumeRows({ volumes, released }: VolumeFacts, usage: Usage): VolumeRow[] {
  const ofClaims = volumes.map((volume): VolumeRow => ({
    ...refOf(volume.claim),
    ...claimView(volume.claim, usage),
    ...useOf(volume),
    set: volume.set && refOf(volume.set),
    createdMs: parseTime(volume.claim.metadata.creationTimestamp),
  }));
  return [...ofClaims, ...released.map(releasedRow)].toSorted(
    (left, right) =>
      ORDER.indexOf(left.use) - ORDER.indexOf(right.use) ||
      (right.full ?? 0) - (left.full ?? 0) ||
      byName(left.name, right.name),
  );
}

function useOf(
  volume: VolumeFacts['volumes'][number],
): Pick<VolumeRow, 'use' | 'canDelete' | 'whose'> {
  const { isIdle, verdict, claim } = volume;
  if (!isIdle)
    return { use: 'used', canDelete: false, whose: `used by ${usersOf(volume).join(', ')}` };
  const kept = (whose: string, canDelete = false) => ({ use: 'kept' as const, canDelete, whose });
  if (!verdict || verdict.isUnknown || claim.metadata.deletionTimestamp)
    return kept('No pod mounts it.');
  if (claim.status?.phase === 'Pending')
    return kept('No pod mounts it, and it has no volume yet.', true);
  if (!verdict.finding)
    return kept('No pod mounts it now, but the audit does not count it as unused.');
  const { reason, message, steps } = verdict.finding;
  if (reason !== undefined) return kept(`It is kept on purpose: ${reason}`);
  const canDelete = steps.some(({ commands }) => commands.length > 0);
  const advice = canDelete ? [] : steps.map(({ how }) => how);
  return { use: 'unused', canDelete, whose: [message, ...advice].join(' ') };
}

function releasedRow(volume: PersistentVolume): VolumeRow {
  const { namespace, name } = volume.spec?.claimRef ?? {};
  return {
    ...refOf(volume),
    phase: volume.status?.phase ?? 'Released',
    capacityBytes: amountOf(volume.spec?.capacity?.['storage']),
    growsToBytes: undefined,
    usedBytes: undefined,
    sharedFreeBytes: undefined,
    full: undefined,
    fullInMs: undefined,
    isBroken: false,
    use: 'unused',
    canDelete: true,
    whose: `released by the deleted PVC ${namespace}/${name}`,
    formerNamespace: namespace,
    set: undefined,
    createdMs: parseTime(volume.metadata.creationTimestamp),
  };
}

export function unusedAmong(rows: readonly VolumeRow[]): VolumeList['unused'] {
  const unused = rows.filter(({ use }) => use === 'unused');
  return { count: unused.length, bytes: sum(unused.map(({ capacityBytes }) => capacityBytes)) };
}
